package io.replog.core.stream;

import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A log in memory with its table, for the tests of the format. */
final class StreamLog implements Links.Lookup<RuntimeException> {
  private static final Hash ANY = HashChain.origin(new UUID(0, 0));

  final StreamTable table = new StreamTable(7);
  final List<Entry> entries = new ArrayList<>();
  long firstSequence = 1;
  BooleanSupplier deadline;
  long nearEntries = Long.MAX_VALUE;
  int lookups;

  /** Builds a frame and applies it. */
  List<StreamTable.Applied> write(Consumer<StreamFrame> request) {
    StreamFrame frame = new StreamFrame(entries.size() + 1L);
    request.accept(frame);
    return add(StreamEntry.KEY, frame.payloads());
  }

  List<StreamTable.Applied> add(@Nullable String key, List<byte[]> payloads) {
    Frame frame = FrameCodec.encode(new HashChain(), ANY, entries.size() + 1L, 1, 0, key, payloads);
    entries.addAll(frame.entries());
    return table.apply(frame);
  }

  StreamRow create(String name, String contentType) {
    StreamSettings settings = StreamSettings.of(contentType);
    write(frame -> frame.create(StreamRow.of(name, entries.size() + 1, settings, null, 0)));
    return table.get(name);
  }

  StreamRow append(String name, byte[] data) {
    StreamRow row = table.get(name);
    write(frame -> frame.append(row, StreamBody.of(data, row.isJson()), RowChange.NONE));
    return table.get(name);
  }

  @Override
  public BooleanSupplier deadline() {
    return deadline;
  }

  @Override
  public long nearUpTo(long sequence) {
    return nearEntries == Long.MAX_VALUE ? nearEntries : sequence + nearEntries;
  }

  @Override
  public byte @Nullable [] payloadAt(long sequence) {
    lookups++;
    return sequence < firstSequence ? null : entries.get((int) sequence - 1).payload();
  }
}
