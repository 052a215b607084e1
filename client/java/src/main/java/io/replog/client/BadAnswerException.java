package io.replog.client;

import java.net.URI;

/** The response is not one of a replog node. Probably another program listens at this URL. */
public final class BadAnswerException extends ClientException {
  private final int status;

  BadAnswerException(URI url, int status, String why) {
    super(url + " does not respond like a replog node: " + why + " (HTTP " + status + ")");
    this.status = status;
  }

  BadAnswerException(BadAnswerException original) {
    super(String.valueOf(original.getMessage()));
    this.status = original.status;
  }

  int responseStatus() {
    return status;
  }

  /** Returns whether the status says that the request was not executed. */
  boolean isRefusal() {
    return status >= 300;
  }
}
