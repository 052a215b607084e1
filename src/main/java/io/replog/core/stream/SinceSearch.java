package io.replog.core.stream;

import io.replog.core.stream.StreamEntry.Append;
import io.replog.core.stream.UnreadableStreamException.Reason;

/**
 * Finds where a read of one stream with {@code since} begins. The times of appends can fall, and
 * some appends have none, so the search bisects only by sequences. It passes what the log's own
 * timestamps prove to be earlier, and then compares the appends one by one.
 */
public final class SinceSearch {
  /** One step compares at most so many appends, and so many bytes beyond its first append. */
  private static final int STEP_APPENDS = 512;

  private static final int STEP_BYTES = Links.PAGE_BYTES;

  /** What the log knows of the times of its entries. */
  public interface Timestamps {
    /** Returns the first sequence from {@code from} on that may have this time or a later one. */
    long firstSince(long millis, long from);

    /** Returns the latest time that an entry may have; the highest long if that is not known. */
    long latestMillis(long sequence);
  }

  /**
   * The result of one step.
   *
   * @param skipped so many appends are earlier than the time, or gone
   * @param isFinal false if the search goes on from there
   */
  public record Step(long skipped, boolean isFinal) {}

  private final StreamRow row;
  private final Floor floor;
  private final Links.Lookup<RuntimeException> log;

  private SinceSearch(StreamRow row, Links.Lookup<RuntimeException> log) {
    this.row = row;
    this.floor = row.floor();
    this.log = log;
  }

  /** Continues the search after so many appends. */
  public static Step step(
      StreamRow row,
      long millis,
      long skipped,
      Timestamps times,
      Links.Lookup<RuntimeException> log)
      throws UnreadableStreamException {
    return new SinceSearch(row, log).step(millis, skipped, times);
  }

  private Step step(long millis, long skippedBefore, Timestamps times)
      throws UnreadableStreamException {
    long end = row.end().n();
    long skipped = countBefore(1, Math.max(skippedBefore, floor.n()));
    if (skipped < end) {
      skipped = countBefore(times.firstSince(millis, sequenceOf(skipped + 1)), skipped);
    }
    if (skipped >= end) {
      return new Step(end, true);
    }
    long last = lastOfStep(skipped + 1);
    long found = last + 1;
    long sequence = sequenceOf(last);
    for (long n = last; n > skipped; n--) { // links lead backwards
      Append append = appendAt(sequence);
      long time = append.timeMillis() == 0 ? times.latestMillis(sequence) : append.timeMillis();
      found = time >= millis ? n : found;
      sequence = n == 1 ? 0 : append.links().getFirst();
    }
    return new Step(found - 1, found <= last || last == end);
  }

  /** Returns the number of appends that are gone or lie before a sequence, at least {@code low}. */
  private long countBefore(long sequence, long atLeast) throws UnreadableStreamException {
    long low = atLeast;
    long high = row.end().n();
    for (long n = low + 1; low < high; n = (low + high + 1) >>> 1) { // the next append is likeliest
      if (isBefore(n, sequence)) {
        low = n;
      } else {
        high = n - 1;
      }
    }
    return low;
  }

  private boolean isBefore(long n, long sequence) throws UnreadableStreamException {
    try {
      long own = sequenceOf(n);
      return own < sequence || floor.hides(n, appendAt(own).bytes());
    } catch (UnreadableStreamException e) {
      boolean mayLack = row.settings().trimmedWithLog() || row.forgets();
      if (e.reason() != Reason.TRIMMED || !mayLack) {
        throw e;
      }
      return true;
    }
  }

  private long lastOfStep(long first) throws UnreadableStreamException {
    long limit = appendAt(sequenceOf(first)).bytes() + STEP_BYTES;
    long more = Math.min(STEP_APPENDS - 1, row.end().n() - first);
    while (more > 0 && appendAt(sequenceOf(first + more)).bytes() > limit) {
      more /= 2;
    }
    return first + more;
  }

  private long sequenceOf(long n) throws UnreadableStreamException {
    return Links.sequenceOf(row, n, log);
  }

  private Append appendAt(long sequence) throws UnreadableStreamException {
    long givenUpBefore = row.settings().trimmedWithLog() ? log.givenUpBefore() : 1;
    byte[] payload = sequence < givenUpBefore ? null : log.payloadAt(sequence);
    if (payload == null) {
      throw new UnreadableStreamException(Reason.TRIMMED, Links.GONE);
    }
    StreamEntry entry = StreamEntry.decode(sequence, payload);
    if ((entry instanceof StreamEntry.Copy copy ? copy.append() : entry) instanceof Append append) {
      return append;
    }
    throw new UnreadableStreamException(
        Reason.BROKEN_LINK,
        "entry " + sequence + " is no append of " + StreamName.toPath(row.name()));
  }
}
