package io.replog.trust;

/**
 * Thrown for an invalid file with tokens, secrets or certificates. The message never contains the
 * content of the file.
 */
public final class BadTrustFileException extends RuntimeException {
  private boolean namesFile;

  public BadTrustFileException(String message) {
    super(message);
  }

  public BadTrustFileException(String message, Throwable cause) {
    super(message, cause);
  }

  /** Returns this failure with the name of its file in front, unless it has one. */
  BadTrustFileException in(String file) {
    if (namesFile) {
      return this;
    }
    var named = new BadTrustFileException(file + ": " + getMessage(), this);
    named.namesFile = true;
    return named;
  }
}
