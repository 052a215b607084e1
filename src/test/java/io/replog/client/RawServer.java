package io.replog.client;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ServerSocketFactory;
import javax.net.ssl.SSLContext;

/** A server on loopback that leaves each connection to a test, and then closes it. */
final class RawServer implements AutoCloseable {
  interface Script {
    void serve(Socket connection) throws IOException, InterruptedException;
  }

  private final ServerSocket listener;
  private final String scheme;
  private final List<Socket> connections = new CopyOnWriteArrayList<>();

  /**
   * @param tls null for plain HTTP
   */
  RawServer(SSLContext tls, Script script) throws IOException {
    var factory = tls == null ? ServerSocketFactory.getDefault() : tls.getServerSocketFactory();
    listener = factory.createServerSocket(0, 50, InetAddress.getLoopbackAddress());
    scheme = tls == null ? "http" : "https";
    Thread.ofPlatform().daemon().start(() -> accept(script));
  }

  URI url() {
    return URI.create(scheme + "://127.0.0.1:" + port());
  }

  int port() {
    return listener.getLocalPort();
  }

  int connections() {
    return connections.size();
  }

  static void write(Socket connection, String bytes) throws IOException {
    connection.getOutputStream().write(bytes.getBytes(ISO_8859_1));
  }

  private void accept(Script script) {
    try {
      while (true) {
        Socket connection = listener.accept();
        connection.setTcpNoDelay(true);
        connections.add(connection);
        Thread.ofPlatform().daemon().start(() -> serve(connection, script));
      }
    } catch (IOException _) {
      // the test has closed the server
    }
  }

  private static void serve(Socket connection, Script script) {
    try (connection) {
      script.serve(connection);
    } catch (IOException | InterruptedException _) {
      // the client has left
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
  }
}
