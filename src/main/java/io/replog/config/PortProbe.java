package io.replog.config;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;

/**
 * Finds out whether a server could listen on a port. The probe binds the port and does not listen,
 * because the kernel would accept a client's connection and then reset it. Such a client cannot
 * tell whether its request has arrived.
 */
public final class PortProbe {
  private PortProbe() {}

  /** Throws the error that the server would get. Port 0 checks only the host. */
  public static void check(String host, int port) throws IOException {
    try (Socket probe = new Socket()) {
      probe.setReuseAddress(true); // as a server does
      probe.bind(new InetSocketAddress(InetAddress.getByName(host), port));
    }
  }
}
