package io.replog.http.read;

import io.replog.core.Cursor;
import io.replog.core.EntryCursor;
import io.replog.history.EntryReader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Writes one response of {@code GET /messages} that may skip entries. The sequences follow the
 * messages, so the page remembers each run of consecutive ones, in about two bytes. A page that has
 * skipped nothing leaves them out, unless the client expects them.
 */
public final class SparsePage implements EntryListFormat {
  private static final int MAX_VARINT_BYTES = 10;

  private final Page page;
  private final boolean expectsSequences;
  private final @Nullable EntryReader reader;

  /** The varints of each finished run: its length, and that of the hole after it. */
  private ByteBuffer runs = ByteBuffer.allocate(64);

  private long next;
  private long runLength;
  private long unlisted;
  private boolean isListing;

  /**
   * @param page the same page in a log without holes
   * @param reader tells where the client continues, if that is not after the cursor; else null
   */
  public SparsePage(Page page, @Nullable EntryReader reader, boolean expectsSequences) {
    this.expectsSequences = expectsSequences;
    this.reader = reader;
    this.page = page;
    this.next = page.from();
  }

  @Override
  public void begin(Utf8JsonWriter out) {
    page.begin(out);
  }

  @Override
  public void beforeMessage(Utf8JsonWriter out, EntryCursor entry, boolean isFirst) {
    page.beforeMessage(out, entry, isFirst);
    add(entry.sequence());
  }

  @Override
  public void afterMessage(Utf8JsonWriter out, EntryCursor entry) {}

  @Override
  public void manualEntry(Utf8JsonWriter out, long sequence, byte[] message, boolean isFirst) {
    page.manualEntry(out, sequence, message, isFirst);
    add(sequence);
  }

  @Override
  public boolean beforeEnd(Utf8JsonWriter out, int maxBytes) {
    if (!isListing) {
      if (!expectsSequences
          && runs.position() == 0
          && (reader == null || reader.sequence() == next)) {
        return true;
      }
      isListing = true;
      put(runLength);
      runs.flip();
      next = page.from();
      runLength = take();
      out.raw("],\"sequences\":[");
    }
    while (unlisted > 0 && out.size() < maxBytes) {
      if (runLength == 0) {
        next += take();
        runLength = take();
      }
      runLength--;
      out.number(next++);
      if (--unlisted > 0) {
        out.raw(',');
      }
    }
    return unlisted == 0;
  }

  @Override
  public void end(Utf8JsonWriter out, @Nullable Cursor cursor) {
    long after = cursor == null ? next : cursor.sequence() + 1;
    new Page(page.from(), reader == null ? after : reader.sequence(), page.last(), page.committed())
        .end(out, cursor);
  }

  @Override
  public int memoryBytes() {
    return runs.position() == 0 ? 0 : runs.capacity();
  }

  private void add(long sequence) {
    if (sequence != next) {
      put(runLength);
      put(sequence - next);
      runLength = 0;
    }
    runLength++;
    unlisted++;
    next = sequence + 1;
  }

  private void put(long value) {
    if (runs.remaining() < MAX_VARINT_BYTES) {
      runs = ByteBuffer.allocate(2 * runs.capacity()).put(runs.flip());
    }
    runs.put((byte) (value > 0x7f ? value | 0x80 : value));
    if (value > 0x7f) {
      put(value >>> 7);
    }
  }

  private long take() {
    byte low = runs.get();
    return low >= 0 ? low : (low & 0x7f) | (take() << 7);
  }
}
