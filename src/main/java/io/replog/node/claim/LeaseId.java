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
 * @param serial counts the leases of the master's process
 * @param reading see {@link #reading(String, int)}
 * @param from the number of appends before the page
 * @param to the number of appends up to the page's end
 */
record LeaseId(
    long epoch, long serial, long reading, long from, long to, long millis, int attempt) {
  private static final Pattern TEXT =
      Pattern.compile("([0-9a-f]{1,15})-".repeat(6) + "([0-9a-f]{1,7})");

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
    return epoch == job.leaseEpoch() ? serial > job.leaseSerial() : epoch > job.leaseEpoch();
  }

  @Override
  public String toString() {
    return "%x-%x-%x-%x-%x-%x-%x".formatted(epoch, serial, reading, from, to, millis, attempt);
  }

  private static long part(Matcher parts, int number) {
    return Long.parseLong(parts.group(number), 16);
  }
}
