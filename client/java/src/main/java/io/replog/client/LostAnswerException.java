package io.replog.client;

import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * The client sent the request but did not receive a complete response. The node may or may not have
 * executed the request.
 */
public final class LostAnswerException extends ClientException {
  private boolean isFromProxy;

  LostAnswerException(URI url, String why, @Nullable Throwable cause) {
    super("no answer from " + url + ": " + why, cause);
  }

  LostAnswerException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /** Returns the failure for a status that a proxy may send after it has passed the request on. */
  static LostAnswerException ofProxy(URI url, int status) {
    var failure =
        new LostAnswerException(url, "a proxy answered instead (HTTP " + status + ")", null);
    failure.isFromProxy = true;
    return failure;
  }

  /** Returns the failure of a write whose outcome no further attempt could find out. */
  static LostAnswerException unknown(String why) {
    var failure = new LostAnswerException("the outcome is unknown: " + why, null);
    failure.setFinal(true);
    failure.setKeyUnreliable();
    return failure;
  }

  /** Returns the failure of an append that the stream has had, although no response was lost. */
  static LostAnswerException ofUnexpectedDuplicate() {
    return unknown(
        "the stream has had this append's number before. Either a proxy has sent the request"
            + " twice, or a copy of this process from the same snapshot has used the number");
  }

  boolean isFromProxy() {
    return isFromProxy;
  }
}
