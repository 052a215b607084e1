package io.replog.http.follow;

import io.replog.core.EntryCursor;
import io.replog.core.Hash;
import io.replog.http.read.EntryFormat;
import io.replog.http.read.Utf8JsonWriter;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/** Writes each entry as one server-sent event whose id is the cursor after the entry. */
final class EventFormat implements EntryFormat {
  private @Nullable Hash lastHash;

  /**
   * @param hashBefore hash of the entry before the first one; null if unknown
   */
  EventFormat(@Nullable Hash hashBefore) {
    lastHash = hashBefore;
  }

  /** Returns the hash of the last entry whose event has begun. */
  @Nullable Hash lastHash() {
    return lastHash;
  }

  @Override
  public void beforeMessage(Utf8JsonWriter out, EntryCursor entry, boolean isFirst) {
    lastHash = Hash.read(ByteBuffer.wrap(entry.bytes(), entry.hashAt(), Hash.BYTES));
    out.raw("id: ").cursor(entry).raw("\ndata: ").entryStart(entry);
  }

  @Override
  public void afterMessage(Utf8JsonWriter out, EntryCursor entry) {
    out.entryEnd(entry).raw("}\n\n");
  }
}
