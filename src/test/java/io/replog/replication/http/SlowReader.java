package io.replog.replication.http;

import java.io.IOException;
import java.net.Socket;
import java.time.Duration;

/** Takes about 20 kB/s from a socket, whose receive buffer must be small. */
public final class SlowReader {
  private SlowReader() {}

  /** Returns the number of bytes that it has read. */
  public static int readFor(Duration time, Socket socket) throws IOException, InterruptedException {
    int bytes = 0;
    for (long ms = 0; ms < time.toMillis(); ms += 50) {
      bytes += socket.getInputStream().readNBytes(1000).length;
      Thread.sleep(50);
    }
    return bytes;
  }
}
