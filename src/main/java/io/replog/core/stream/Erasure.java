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
 */
public record Erasure(
    long requested, long compacting, long compacted, long compactedAt, long erased) {
  public static final Erasure NONE = new Erasure(0, 0, 0, 0, 0);

  static Erasure parse(String text) {
    long[] values = EntryCodec.numbers(text, 5);
    return new Erasure(values[0], values[1], values[2], values[3], values[4]);
  }

  public boolean needsSteps() {
    return compacting > compacted;
  }

  public boolean needsDeletions() {
    return compacted > erased;
  }

  public Erasure afterSeal(long seal) {
    return new Erasure(seal, needsSteps() ? compacting : seal, compacted, compactedAt, erased);
  }

  public Erasure afterSteps(long keep) {
    return new Erasure(requested, requested, compacting, keep, erased);
  }

  public Erasure afterDeletions() {
    return new Erasure(requested, compacting, compacted, compactedAt, compacted);
  }

  String text() {
    return requested + "," + compacting + "," + compacted + "," + compactedAt + "," + erased;
  }
}
