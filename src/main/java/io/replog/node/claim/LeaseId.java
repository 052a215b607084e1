package io.replog.node.claim;

import io.replog.core.stream.JobState;
import io.replog.core.stream.StreamRow;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Names one lease, and carries what a later master needs to adopt it. It is no credential: whoever
 * may send it may also claim the stream, and store its position.
 *
 * @param serial see {@link #serial(long, long, JobState)}
 * @param reading see {@link #reading(String, int)}
 * @param from the number of appends before the page
 * @param to the number of appends up to the page's end
 */
record LeaseId(
    long epoch, long serial, long reading, long from, long to, long millis, int attempt) {
  private static final Pattern TEXT =
      Pattern.compile("([0-9a-f]{1,15})-".repeat(6) + "([0-9a-f]{1,7})");

  private static final int MARK_BITS = 20;
  private static final long MARK_MASK = (1 << MARK_BITS) - 1;

  /**
   * Returns a serial that grows with the count. An imported job names a lease of another cluster,
   * which can look like a later one. The low bits then mark that lease as the predecessor.
   *
   * @param count counts the leases of the master's process
   * @param stored the job's state at the claim
   */
  static long serial(long epoch, long count, JobState stored) {
    long serial = count << MARK_BITS;
    return isAfter(epoch, serial, stored) ? serial : serial | markOf(stored);
  }

  /** Returns null if no master of this release gives such an id. */
  static @Nullable LeaseId parse(String text) {
    Matcher parts = TEXT.matcher(text);
    if (!parts.matches()) {
      return null;
    }
    LeaseId id =
        new LeaseId(
            part(parts, 1),
            part(parts, 2),
            part(parts, 3),
            part(parts, 4),
            part(parts, 5),
            part(parts, 6),
            (int) part(parts, 7));
    return id.millis <= Claim.MAX_MILLIS && id.attempt > 0 ? id : null;
  }

  /** Tells a reader in a stream from other readers, and from earlier streams of that name. */
  static long reading(String reader, int streamId) {
    return Integer.toUnsignedLong(reader.hashCode() ^ streamId);
  }

  boolean fits(String reader, StreamRow row) {
    return !row.gone()
        && reading == reading(reader, row.id())
        && from == row.position(reader).n()
        && from < row.end().n();
  }

  /** Returns whether the end of this lease has written the state. */
  boolean isLeaseOf(JobState job) {
    return epoch == job.leaseEpoch() && serial == job.leaseSerial();
  }

  boolean isAfterLeaseOf(JobState job) {
    return isAfter(epoch, serial, job) || (serial & MARK_MASK) == markOf(job);
  }

  @Override
  public String toString() {
    return "%x-%x-%x-%x-%x-%x-%x".formatted(epoch, serial, reading, from, to, millis, attempt);
  }

  private static boolean isAfter(long epoch, long serial, JobState job) {
    return epoch == job.leaseEpoch() ? serial > job.leaseSerial() : epoch > job.leaseEpoch();
  }

  /** Hashes the lease that has written a state to a number from 1 to {@link #MARK_MASK}. */
  private static long markOf(JobState job) {
    return 1 + Math.floorMod(job.leaseEpoch() * 7919 + job.leaseSerial(), MARK_MASK);
  }

  private static long part(Matcher parts, int number) {
    return Long.parseLong(parts.group(number), 16);
  }
}
