package io.replog.client;

import java.net.URI;

/** The client could not connect to the node, so it sent no request. */
public final class UnreachableException extends ClientException {
  private final URI url;

  UnreachableException(URI url, String why, Throwable cause) {
    super("cannot connect to " + url + ": " + why, cause);
    this.url = url;
  }

  UnreachableException(UnreachableException original) {
    super(String.valueOf(original.getMessage()), original.getCause());
    this.url = original.url;
  }

  /** Returns the URL of the node. */
  public URI url() {
    return url;
  }
}
