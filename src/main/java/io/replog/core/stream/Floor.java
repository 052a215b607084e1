package io.replog.core.stream;

/**
 * What a stream has forgotten: its first {@code n} appends, and all that end within its first
 * {@code bytes}. A floor never falls.
 */
public record Floor(long n, long bytes) {
  public static final Floor NONE = new Floor(0, 0);

  /** Returns the floor that hides all appends of a tail. */
  static Floor after(Tail tail) {
    return new Floor(tail.end().n(), tail.bytes());
  }

  public boolean isNone() {
    return n == 0 && bytes == 0;
  }

  /**
   * @param bytesUpToEnd the length of this append and all earlier ones
   */
  boolean hides(long append, long bytesUpToEnd) {
    return append <= n || (bytes > 0 && bytesUpToEnd <= bytes);
  }

  Floor max(Floor other) {
    return new Floor(Math.max(n, other.n), Math.max(bytes, other.bytes));
  }

  /** Returns the part of this floor that concerns a tail, so that it hides no later append. */
  Floor within(Tail tail) {
    return hides(tail.end().n(), tail.bytes()) ? after(tail) : this;
  }
}
