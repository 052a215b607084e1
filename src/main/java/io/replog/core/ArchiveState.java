package io.replog.core;

/**
 * What a node knows about its cluster's archive, and tells its peers.
 *
 * @param urlDigest {@value #DIGEST_BITS} bits that identify the URL; 0 unless the use is {@link
 *     Use#AT_URL}
 * @param originFirst the first sequence of the archive's origin; 0 if unknown
 * @param originChanges how often that sequence has changed. It can move either way, so this count
 *     tells which of two states is newer.
 */
public record ArchiveState(Use use, long urlDigest, long originFirst, long originChanges) {
  public static final int DIGEST_BITS = 62;

  private static final long SEQUENCES = 1L << 50;
  private static final long MAX_CHANGES = (1L << 11) - 1;

  public static final ArchiveState NONE = new ArchiveState(Use.NONE, 0, 0, 0);

  /** Whether the cluster has an archive. Each value says more than the one before. */
  public enum Use {
    NONE(0),

    /** A node has the setting, but no master is known to have reached the store. */
    WANTED(1),

    /** An archive has begun, under a release that has not noted where. */
    AT_UNKNOWN_URL(2),

    AT_URL(3);

    private final int code;

    Use(int code) {
      this.code = code;
    }

    /** Returns the number for files and messages. */
    public int code() {
      return code;
    }

    public static Use of(long code) {
      for (Use use : values()) {
        if (use.code == code) {
          return use;
        }
      }
      throw new IllegalArgumentException("unknown use of an archive " + code);
    }
  }

  public ArchiveState {
    if (urlDigest >>> (use == Use.AT_URL ? DIGEST_BITS : 0) != 0) {
      throw new IllegalArgumentException("invalid digest " + urlDigest + " for the use " + use);
    }
    if (originFirst < 0
        || originFirst >= SEQUENCES
        || originChanges < 0
        || originChanges > MAX_CHANGES) {
      throw new IllegalArgumentException(
          "invalid origin " + originFirst + " after " + originChanges + " changes");
    }
  }

  /**
   * Reverses {@link #packedUse} and {@link #packedOrigin}.
   *
   * @throws IllegalArgumentException if no state has these numbers
   */
  public static ArchiveState unpack(long packedUse, long packedOrigin) {
    Use use = Use.of(Math.min(packedUse, Use.AT_URL.code));
    return new ArchiveState(
        use, packedUse - use.code, packedOrigin % SEQUENCES, packedOrigin / SEQUENCES);
  }

  /** Returns the use and the digest as one number, as the note's file has them. */
  public long packedUse() {
    return use.code + urlDigest;
  }

  /** Returns the origin as one number, which grows with each change. */
  public long packedOrigin() {
    return originChanges * SEQUENCES + originFirst;
  }

  public boolean hasArchive() {
    return use != Use.NONE;
  }

  /** Returns this state with the use and the URL of another. */
  public ArchiveState withUseOf(ArchiveState other) {
    return new ArchiveState(other.use, other.urlDigest, originFirst, originChanges);
  }

  /** Returns this state with the origin of another, if that is newer. */
  public ArchiveState withNewerOriginOf(ArchiveState other) {
    return other.packedOrigin() > packedOrigin() ? other.withUseOf(this) : this;
  }

  /** Returns the state after a master has found that the archive's origin begins at a sequence. */
  public ArchiveState withOrigin(long first) {
    long sequence = first < SEQUENCES ? first : 0;
    return sequence == originFirst
        ? this
        : withNewerOriginOf(
            new ArchiveState(use, urlDigest, sequence, Math.min(originChanges + 1, MAX_CHANGES)));
  }
}
