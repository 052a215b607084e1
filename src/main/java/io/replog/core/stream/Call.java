package io.replog.core.stream;

import java.util.HexFormat;
import org.jspecify.annotations.Nullable;

/**
 * Names the program's call behind a write that may create its stream. A worker may handle and
 * delete that stream at once, with the producer in its row. So the master recognizes a repetition
 * of such a write by the call, and does not create the stream again.
 *
 * @param id random, and the same in each attempt
 * @param ageMillis the time since the first attempt that has perhaps stored the write, or null if
 *     no attempt has
 */
public record Call(String id, @Nullable Long ageMillis) {
  static final int ID_LENGTH = 32;

  /**
   * Returns the id, if a call may have it.
   *
   * @throws IllegalArgumentException with a message for the client
   */
  public static String checkId(String id) {
    if (id.length() != ID_LENGTH || !id.chars().allMatch(HexFormat::isHexDigit)) {
      throw new IllegalArgumentException("it must be 32 random hexadecimal digits");
    }
    return id;
  }

  /** What the master knows of a call's write. */
  public enum Fate {
    /** The log has the write. */
    STORED,
    /** The log lacks the write. */
    NEW,
    /** The master's memory does not reach back to the first attempt. */
    UNKNOWN
  }
}
