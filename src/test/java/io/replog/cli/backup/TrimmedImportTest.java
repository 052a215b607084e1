package io.replog.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import io.replog.core.stream.ImportMark;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.RowChange;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSettings;
import io.replog.core.stream.StreamTable;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.core.stream.VisibleAppends;
import io.replog.storage.log.EntryJsonLine;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The import of a trimmed log, which has appends before the rows of their streams. */
class TrimmedImportTest {
  private static final int TRIMMED = 3;

  private static final class Log {
    final StreamTable table = new StreamTable(1);
    final List<Entry> entries = new ArrayList<>();

    void add(List<byte[]> payloads) {
      Hash before = entries.isEmpty() ? LogStart.ORIGIN.hashBefore() : entries.getLast().hash();
      Frame frame =
          FrameCodec.encode(
              new HashChain(), before, entries.size() + 1L, 1, 1, StreamEntry.KEY, payloads);
      entries.addAll(frame.entries());
      table.apply(frame);
    }

    byte[] payloadAt(long sequence) {
      return entries.get((int) sequence - 1).payload();
    }
  }

  private final Log source = new Log();

  @BeforeEach
  void fill() {
    for (String name : List.of("stock", "late", "dead", "order")) {
      write(frame -> frame.create(StreamRow.of(name, 7, StreamSettings.of("text/plain"), null, 0)));
    }
    commit("order");
    commit("order", "stock");
    commit("stock");
    write(frame -> frame.state(source.table.get("stock")));
    commit("late", "order");
    commit("dead");
    write(frame -> frame.state(source.table.get("late")));
    write(frame -> frame.delete("dead"));
    commit("stock", "late", "order");
  }

  @Test
  void aConsumerThatReadsWheneverNoMarkExistsGetsEveryAppend() throws Exception {
    Log target = new Log();
    List<String> consumed = new ArrayList<>();
    long position = 0;
    for (List<Entry> frame : imported(source.entries.size())) {
      target.add(frame.stream().map(Entry::payload).toList());
      var visible = new VisibleAppends(target.table.snapshot(), target::payloadAt);
      while (target.table.get(ImportMark.NAME) == null && position < target.entries.size()) {
        position++;
        if (StreamEntry.decode(position, target.payloadAt(position))
                instanceof StreamEntry.Append append
            && visible.find(append, position) != null) {
          consumed.add(append.name());
        }
      }
    }

    assertThat(String.join(" ", consumed))
        .isEqualTo("order order stock stock late order stock late order");
    for (String name : List.of("stock", "late", "order")) {
      assertThat(read(target, name)).isNotEmpty().isEqualTo(read(source, name));
    }
  }

  @Test
  void theImportOfEachShorterFileIsTheBeginningOfTheWholeImport() throws IOException {
    List<String> whole = messages(source.entries.size());
    for (int end = TRIMMED + 1; end < source.entries.size(); end++) {
      assertThat(whole).startsWith(messages(end).toArray(String[]::new));
    }
  }

  private static List<String> read(Log log, String name) throws UnreadableStreamException {
    return Links.page(log.table.get(name), Offset.BEGINNING, 100, 1000, log::payloadAt)
        .appends()
        .stream()
        .map(data -> new String(data, UTF_8))
        .toList();
  }

  private List<String> messages(int end) throws IOException {
    return imported(end).stream().flatMap(List::stream).map(Entry::message).toList();
  }

  /** Returns the frames that the import of an export up to this entry sends. */
  private List<List<Entry>> imported(int end) throws IOException {
    var file = new ByteArrayOutputStream();
    Hash before = source.entries.get(TRIMMED - 1).hash();
    for (Entry entry : source.entries.subList(TRIMMED, end)) {
      new EntryJsonLine(entry, file.size() == 0 ? before : null).write(file);
    }
    var lines = new ExportedLines(new ByteArrayInputStream(file.toByteArray()), "file");
    var entries = new ImportSource(lines, "file", true);
    List<List<Entry>> frames = new ArrayList<>();
    for (List<Entry> frame = entries.nextFrame(); !frame.isEmpty(); frame = entries.nextFrame()) {
      frames.add(frame);
    }
    return frames;
  }

  private void commit(String... names) {
    StreamBody body = StreamBody.of(("at " + source.entries.size()).getBytes(UTF_8), false);
    write(
        frame ->
            List.of(names)
                .forEach(name -> frame.append(source.table.get(name), body, RowChange.NONE)));
  }

  private void write(Consumer<StreamFrame> request) {
    StreamFrame frame = new StreamFrame(source.entries.size() + 1L);
    request.accept(frame);
    source.add(frame.payloads());
  }
}
