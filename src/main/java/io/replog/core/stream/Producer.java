package io.replog.core.stream;

/**
 * The last request of an idempotent producer that a stream accepted, or the headers of a new one.
 *
 * @param id the value of {@code Producer-Id}
 * @param epoch the value of {@code Producer-Epoch}; it has nothing to do with a master's epoch
 * @param seq the value of {@code Producer-Seq}
 */
public record Producer(String id, long epoch, long seq) {
  /** Maximum length of an id in bytes of UTF-8. */
  public static final int MAX_ID_BYTES = 200;

  private static final String MARK = "replog:";
  private static final int MARKED_LENGTH = MARK.length() + 32;

  /**
   * Returns the id, if a request may have it.
   *
   * @throws IllegalArgumentException with a message for the client
   */
  public static String checkId(String id) {
    return Utf8.checkLength("Producer-Id", id, MAX_ID_BYTES);
  }

  /**
   * Returns whether the id is {@code replog:} and 32 lowercase hexadecimal digits. A client with
   * such an id repeats no request after five minutes, so the master may forget it when it is idle.
   */
  public boolean isMarked() {
    if (id.length() != MARKED_LENGTH || !id.startsWith(MARK)) {
      return false;
    }
    for (int i = MARK.length(); i < MARKED_LENGTH; i++) {
      char digit = id.charAt(i);
      if ((digit < '0' || digit > '9') && (digit < 'a' || digit > 'f')) {
        return false;
      }
    }
    return true;
  }

  /** Returns the memory that this producer takes in a {@link StreamTable}. */
  public int memoryBytes() {
    return RowCodec.length(this);
  }
}
