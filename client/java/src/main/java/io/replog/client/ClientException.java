package io.replog.client;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** The superclass of all errors of {@link ReplogClient}. */
public abstract sealed class ClientException extends Exception
    permits ProblemException, UnreachableException, LostAnswerException, BadAnswerException {
  private @Nullable Duration retryAfter;
  private boolean isOutcomeUnknown;
  private boolean isKeyUnreliable;
  private boolean isFinal;

  ClientException(String message) {
    super(message);
  }

  ClientException(String message, @Nullable Throwable cause) {
    super(message, cause);
  }

  /**
   * Returns whether the cluster may have the write although its call has failed. After false, no
   * attempt of the call has stored anything, and none will. A read always gets false.
   */
  public final boolean isOutcomeUnknown() {
    return isOutcomeUnknown;
  }

  final void setOutcomeUnknown(boolean isUnknown) {
    isOutcomeUnknown = isUnknown;
  }

  /**
   * Returns whether a new call with the same key risks a duplicate even if it comes at once: the
   * append has waited, so the master may have forgotten the key. Look for the entry instead.
   */
  public final boolean isKeyUnreliable() {
    return isKeyUnreliable;
  }

  final void setKeyUnreliable() {
    isKeyUnreliable = true;
  }

  /**
   * Returns whether this is the client's verdict on a whole call, not the failure of an attempt.
   */
  final boolean isFinal() {
    return isFinal;
  }

  final void setFinal(boolean isUnknown) {
    isFinal = true;
    isOutcomeUnknown = isUnknown;
  }

  /** Returns the failure of a shared request for one of its calls, which adds its own verdict. */
  final ClientException copy() {
    ClientException copy =
        switch (this) {
          case ProblemException refused -> new ProblemException(refused.problem());
          case UnreachableException unreachable -> new UnreachableException(unreachable);
          case BadAnswerException answer -> new BadAnswerException(answer);
          case LostAnswerException _ ->
              new LostAnswerException(String.valueOf(getMessage()), getCause());
        };
    copy.retryAfter = retryAfter;
    return copy;
  }

  /** Returns the status of an error response; 0 for any other failure. */
  final int status() {
    return this instanceof ProblemException refused ? refused.problem().status() : 0;
  }

  /** Returns the pause that the response has asked for, or null. */
  final @Nullable Duration retryAfter() {
    return retryAfter;
  }

  final void setRetryAfter(@Nullable Duration pause) {
    retryAfter = pause;
  }
}
