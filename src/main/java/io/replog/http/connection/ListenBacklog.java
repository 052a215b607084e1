package io.replog.http.connection;

import io.netty.channel.Channel;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;

/**
 * Reads how many connections wait in the backlog of a listening socket. Java has no API for this
 * number, so the class reads the tables of Linux (proc_net(5)). Thread-safe.
 */
final class ListenBacklog {
  private static final int ADDRESS_COLUMN = 1;
  private static final int STATE_COLUMN = 3;
  private static final int QUEUES_COLUMN = 4;
  private static final String LISTENING = "0A";

  private ListenBacklog() {}

  /** Returns the number of connections, or 0 if the operating system does not report it. */
  static int length(Channel listener) {
    return listener.localAddress() instanceof InetSocketAddress local ? length(local.getPort()) : 0;
  }

  static int length(int port) {
    int length = length("/proc/net/tcp6", port);
    return length > 0 ? length : length("/proc/net/tcp", port);
  }

  private static int length(String table, int port) {
    try (Stream<String> lines = Files.lines(Path.of(table))) {
      return lines
          .skip(1)
          .map(line -> line.strip().split(" +"))
          .takeWhile(row -> row[STATE_COLUMN].equals(LISTENING)) // Linux lists these rows first
          .filter(row -> afterColon(row[ADDRESS_COLUMN]) == port)
          .mapToInt(row -> afterColon(row[QUEUES_COLUMN]))
          .max() // of all addresses that listen on this port
          .orElse(0);
    } catch (IOException | UncheckedIOException noSuchTable) {
      return 0;
    }
  }

  private static int afterColon(String pair) {
    return Integer.parseUnsignedInt(pair.substring(pair.indexOf(':') + 1), 16);
  }
}
