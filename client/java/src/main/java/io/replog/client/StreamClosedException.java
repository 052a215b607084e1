package io.replog.client;

/**
 * The node has refused an append with 409, because the stream is closed. A closed stream takes no
 * data any more, so a repetition cannot succeed.
 */
public final class StreamClosedException extends ProblemException {
  StreamClosedException(String stream, Problem problem) {
    super("The stream " + stream + " is closed", problem);
  }
}
