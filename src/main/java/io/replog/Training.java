package io.replog;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Arrays;

/**
 * Runs a secondary and a master in one JVM, so that its class cache has the classes and execution
 * profiles of both: {@code Training PORT DATA master OPTION...}. The first two are the secondary's.
 */
public final class Training {
  private static final String HOST = "127.0.0.1";

  private Training() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    String[] secondary = {
      "secondary", "--id", "secondary-0", "--host", HOST, "--port", args[0], "--data", args[1]
    };
    Thread first = Thread.ofPlatform().start(() -> Application.main(secondary));
    while (first.isAlive()) { // two starts at once could deadlock in class initializers
      try {
        new Socket(InetAddress.ofLiteral(HOST), Integer.parseInt(args[0])).close();
        Application.main(Arrays.copyOfRange(args, 2, args.length));
      } catch (ConnectException notYet) {
        Thread.sleep(100);
      }
    }
  }
}
