package io.replog.core.stream;

/**
 * How far the erasures of one era have come. Each {@link CatalogEntry} repeats it, so the next
 * master goes on. An erasure is named by the sequence of its <i>seal</i>, and removes the stream
 * data that was dead by then. Each number is 0 until the first erasure reaches it.
 *
 * @param requested the newest seal
 * @param compacting the seal that steps work on. A newer one waits, or frequent requests could keep
 *     every erasure from ending
 * @param compacted the boundary has reached this seal, and no kept file has what it erases
 * @param compactedAt the keep that first said so
 * @param erased no known disk and no object of the archive has what this seal erases
 * @param pendingSinceMillis when the running erasure began, or the one before it ended; 0 if
 *     unknown
 * @param erasedAtMillis when the last complete erasure ended; 0 if unknown
 */
public record Erasure(
    long requested,
    long compacting,
    long compacted,
    long compactedAt,
    long erased,
    long pendingSinceMillis,
    long erasedAtMillis) {
  public static final Erasure NONE = new Erasure(0, 0, 0, 0, 0, 0, 0);

  static Erasure parse(String text, String times) {
    long[] values = EntryCodec.numbers(text, 5);
    long[] millis = EntryCodec.numbers(times, 2);
    return new Erasure(values[0], values[1], values[2], values[3], values[4], millis[0], millis[1]);
  }

  public boolean needsSteps() {
    return compacting > compacted;
  }

  public boolean needsDeletions() {
    return compacted > erased;
  }

  public Erasure afterSeal(long seal, long nowMillis) {
    return new Erasure(
        seal,
        needsSteps() ? compacting : seal,
        compacted,
        compactedAt,
        erased,
        requested == erased ? nowMillis : pendingSinceMillis,
        erasedAtMillis);
  }

  public Erasure afterSteps(long keep) {
    return new Erasure(
        requested, requested, compacting, keep, erased, pendingSinceMillis, erasedAtMillis);
  }

  public Erasure afterDeletions(long nowMillis) {
    return new Erasure(
        requested, compacting, compacted, compactedAt, compacted, nowMillis, nowMillis);
  }

  /** Returns the field {@code times}; empty if they are unknown. */
  String timesField() {
    return pendingSinceMillis == 0 && erasedAtMillis == 0
        ? ""
        : " times=" + pendingSinceMillis + "," + erasedAtMillis;
  }

  String text() {
    return requested + "," + compacting + "," + compacted + "," + compactedAt + "," + erased;
  }
}
