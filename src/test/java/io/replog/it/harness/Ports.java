package io.replog.it.harness;

import io.replog.config.PortProbe;
import java.io.IOException;
import java.net.InetAddress;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Free loopback ports below the system's range for outgoing connections. So a restarted node finds
 * its port free, and no client connects to itself by chance. Each JVM that runs tests has its own
 * range.
 */
public final class Ports {
  private static final int COUNT = 5_000;
  private static final int FIRST = 12_000 + Integer.getInteger("replog.fork", 1) % 4 * COUNT;
  private static final int END = FIRST + COUNT;

  /** The first of the ports that frozen clusters have in their data. No other test gets them. */
  private static final int FROZEN = 21_000;

  private static final int FROZEN_END = FROZEN + 100;

  private static int next = ThreadLocalRandom.current().nextInt(FIRST, END);

  private Ports() {}

  public static int free() {
    return free(1);
  }

  /** Returns the first of several consecutive free ports. */
  public static synchronized int free(int count) {
    for (int attempt = 0; attempt < 1000; attempt++) {
      if (next + count > END) {
        next = FIRST;
      }
      int first = next;
      next += count;
      if ((first + count <= FROZEN || first >= FROZEN_END) && areFree(first, count)) {
        return first;
      }
    }
    throw new AssertionError("no " + count + " free ports");
  }

  /** Returns the port of a frozen cluster's node. Fails if another process listens on it. */
  static int frozen(int port) {
    if (port < FROZEN || port >= FROZEN_END || !areFree(port, 1)) {
      throw new AssertionError("port " + port + " is in use, or not one of the frozen ports");
    }
    return port;
  }

  private static boolean areFree(int first, int count) {
    for (int port = first; port < first + count; port++) {
      try {
        PortProbe.check(InetAddress.getLoopbackAddress().getHostAddress(), port);
      } catch (IOException taken) {
        return false;
      }
    }
    return true;
  }
}
