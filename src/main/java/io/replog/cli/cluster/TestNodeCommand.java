package io.replog.cli.cluster;

import io.replog.cli.terminal.ReplogCommand;
import io.replog.config.NodeKind;
import io.replog.config.NodeRunner;
import io.replog.config.Property;
import io.replog.config.Settings;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.Proxy;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;

/** {@code replog test-node}, which the libraries' helpers for tests start. */
@Command(
    name = "test-node",
    description =
        "Runs one master with temporary data on a free port, until the standard input ends.",
    footer = {
      "",
      "It prints its URL once it takes appends, and reads no setting from the environment. It"
          + " deletes its data at the end. A test that holds the other end of the input's pipe thus"
          + " leaves nothing behind, also if it is killed."
    })
public final class TestNodeCommand extends ReplogCommand {
  private static final Duration POLL = Duration.ofMillis(20);
  private static final int MAX_STOP_SECONDS = 30;

  private final NodeRunner runner;

  public TestNodeCommand(NodeRunner runner) {
    this.runner = runner;
  }

  @Override
  public Integer call() throws IOException {
    Settings.ignoreEnvironment();
    int port = reservePort();
    var stopped = new CompletableFuture<Boolean>();
    Path data = Files.createTempDirectory("replog-");
    Runtime.getRuntime().addShutdownHook(new Thread(() -> deleteAfter(stopped, data)));
    try {
      Thread.ofPlatform().daemon().start(() -> serve("http://127.0.0.1:" + port));
      Map<Property<?>, @Nullable String> options = new HashMap<>();
      options.put(Property.PORT, Integer.toString(port));
      options.put(Property.DATA, data.toString());
      options.put(Property.SECONDARIES, "");
      options.put(Property.named("log.level"), "warn");
      return runner.run(NodeKind.MASTER, options);
    } finally {
      stopped.complete(true);
    }
  }

  /** A node that still runs or starts could create files again. */
  private void deleteAfter(CompletableFuture<Boolean> stopped, Path data) {
    var _ = stopped.completeOnTimeout(false, MAX_STOP_SECONDS, TimeUnit.SECONDS).join();
    TemporaryDirectory.delete(data, err());
  }

  /**
   * Returns a port on which a connection has just ended. The system gives such a port to no other
   * program for a while, but the node may listen on it.
   */
  private static int reservePort() throws IOException {
    try (var server = new ServerSocket(0, 1, InetAddress.ofLiteral("127.0.0.1"));
        var client = new Socket(Proxy.NO_PROXY)) {
      client.connect(server.getLocalSocketAddress());
      server.accept().close();
      return server.getLocalPort();
    }
  }

  /** The end of the input counts only once the node is ready, and so has its hook for a stop. */
  private void serve(String url) {
    announce(url);
    try {
      System.in.transferTo(OutputStream.nullOutputStream());
    } catch (IOException e) {
      err().println("replog: cannot read the standard input: " + e.getMessage());
    }
    System.exit(0);
  }

  private void announce(String url) {
    while (!isReady(url)) {
      LockSupport.parkNanos(POLL.toNanos());
    }
    out().println(url);
    out().flush();
  }

  private static boolean isReady(String url) {
    try {
      var probe =
          (HttpURLConnection)
              URI.create(url + "/health/readiness").toURL().openConnection(Proxy.NO_PROXY);
      int status = probe.getResponseCode();
      probe.disconnect();
      return status == HttpURLConnection.HTTP_OK;
    } catch (IOException _) {
      return false; // the node does not listen yet
    }
  }
}
