package io.replog.cli.backup;

import io.replog.cli.backup.ExportMark.Boundary;
import io.replog.cli.backup.ExportMark.Version;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.Progress;
import io.replog.client.ClientException;
import io.replog.client.KeptFiles;
import io.replog.client.ProblemException;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.stream.StreamEntry;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptEntry;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.log.EntryJsonLine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Exports a log with holes: the entries of its kept files in order, and then the log. The master
 * may take steps meanwhile. An entry that a later catalog lacks is dead by then, so the export
 * chooses its end after it has read the last file.
 */
final class CompactedExport {
  private static final int BUFFER_BYTES = 1 << 18;

  /** How often in a row a step may replace what the export is about to read. */
  private static final int MAX_OVERTAKEN = 20;

  /** Exports consecutive entries. */
  interface LogExport {
    void run(long first, long last) throws ClientException, IOException;
  }

  /** What the node has told, and the catalog that it has named. */
  private record View(KeptFiles told, Catalog catalog) {}

  private final ReplogClient client;
  private final ExportSink sink;
  private final PrintWriter err;
  private final HashChain chain = new HashChain();
  private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
  private View view;
  private Hash hash = ExportMark.FIRST_HASH;
  private long next;

  private CompactedExport(ReplogClient client, ExportSink sink, PrintWriter err, View view) {
    this.client = client;
    this.sink = sink;
    this.err = err;
    this.view = view;
  }

  /** Returns null if the node serves its log without holes. */
  static @Nullable CompactedExport of(ReplogClient client, ExportSink sink, PrintWriter err)
      throws ClientException {
    View view = ask(client);
    return view == null || view.told.wholeFrom() <= view.catalog.start()
        ? null
        : new CompactedExport(client, sink, err, view);
  }

  /** Returns the sequence from which the log has no hole. */
  long wholeFrom() {
    return view.told.wholeFrom();
  }

  /** Returns the first sequence that compaction has covered. */
  long start() {
    return view.catalog.start();
  }

  /** Writes the entries from a sequence on into an empty sink, and returns the last sequence. */
  long run(long first, @Nullable Hash origin, LogExport log) throws ClientException, IOException {
    requireNoEarlierPacks(first);
    if (first < view.catalog.messagesFrom().sequence()) {
      err.printf(
          "The export has no message before entry %d: this node has trimmed them%n",
          view.catalog.messagesFrom().sequence());
    }
    next = first;
    sink.write(Version.WITH_KEPT_ENTRIES.line());
    for (int overtaken = 1; ; overtaken++) {
      try {
        writeKeptFiles();
      } catch (ClientException | RuntimeException e) {
        var _ = sink.discardFrom(0); // nobody can continue or import it
        throw e;
      }
      long endOfKept = sink.position();
      long last = view.told.committedSequence();
      sink.write(Boundary.after(hash, next, last, first, origin).line());
      try {
        log.run(next, last);
        return last;
      } catch (ClientException e) {
        if (!followStep() || wholeFrom() <= next) {
          throw e;
        }
        if (overtaken == MAX_OVERTAKEN || !sink.discardFrom(endOfKept)) {
          throw new CommandFailedException(
              "compaction has overtaken the export; export to a new file with --file, or pause"
                  + " compaction meanwhile");
        }
      }
    }
  }

  /** Only the archive has the entries before the catalog, and only the operator leaves them out. */
  private void requireNoEarlierPacks(long first) throws ClientException {
    long start = view.catalog.start();
    if (first >= start) {
      return;
    }
    String why = "the archive has a gap before entry " + wholeFrom();
    try {
      client.log().showEntries().read(new Read(first, 1L, "local"), _ -> {});
    } catch (ProblemException e) {
      String served = e.problem().facts().getOrDefault("firstSequence", "");
      if (e.problem().status() != 410 || !served.matches("\\d{1,18}")) {
        why = Failure.text(e);
      } else if (Long.parseLong(served) >= start) {
        return;
      }
    }
    throw new CommandFailedException(
        "%s%nOnly the archive can have entries before %2$d. Export without them with --from %2$d"
            .formatted(why, start));
  }

  private void writeKeptFiles() throws ClientException, IOException {
    Progress progress = new Progress(err);
    do {
      for (int overtaken = 0; !view.catalog.filesFrom(next).isEmpty(); ) {
        Catalog.File file = view.catalog.filesFrom(next).getFirst();
        try {
          writeFile(file);
          next = file.end().sequence();
          overtaken = 0;
          progress.show(() -> "exported the kept entries up to " + file.last());
        } catch (ClientException e) {
          if (++overtaken == MAX_OVERTAKEN || !followStep()) {
            throw e;
          }
        }
      }
      next = Math.max(next, view.catalog.boundary().sequence());
    } while (followStep() && next < view.catalog.boundary().sequence());
    flush();
    progress.clear();
  }

  private void writeFile(Catalog.File file) throws ClientException {
    if (view.told.lost().contains(file.name().toString())) {
      err.printf(
          "Warning: the export lacks the entries from %d to %d, whose kept file was given up%n",
          file.first(), file.last());
      return;
    }
    byte[] bytes = client.keptFile(file.name().toString(), Math.toIntExact(file.bytes()));
    try {
      KeptFile kept = KeptFile.of(file.name(), bytes);
      Deque<KeptEntry> appends = new ArrayDeque<>(kept.streamEntries());
      kept.forEachRun(
          run -> {
            writeBefore(run.frames().firstSequence(), appends);
            messagesOf(run)
                .filter(message -> message.sequence() >= view.catalog.messagesFrom().sequence())
                .forEach(this::write);
          });
      writeBefore(Long.MAX_VALUE, appends);
    } catch (KeptFileException e) {
      throw damaged(e);
    }
  }

  private void writeBefore(long sequence, Deque<KeptEntry> appends) {
    while (!appends.isEmpty() && appends.getFirst().sequence() < sequence) {
      KeptEntry entry = appends.removeFirst();
      write(new Entry(entry.sequence(), 0, 0, StreamEntry.KEY, entry.payload(), hash));
    }
  }

  /** A merged file may begin with entries that the export has already. */
  private void write(Entry entry) {
    if (entry.sequence() < next) {
      return;
    }
    hash = chain.next(hash, entry);
    try {
      new EntryJsonLine(
              new Entry(
                  entry.sequence(),
                  entry.epoch(),
                  entry.timestamp(),
                  entry.key(),
                  entry.payload(),
                  hash),
              null)
          .write(buffer);
      if (buffer.size() >= BUFFER_BYTES) {
        flush();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void flush() throws IOException {
    sink.write(buffer.toByteArray());
    buffer.reset();
  }

  /** Asks the node again, and returns whether it has another catalog now. */
  private boolean followStep() throws ClientException {
    View before = view;
    View now = ask(client);
    if (now == null || now.told.committedSequence() < before.told.committedSequence()) {
      throw new CommandFailedException("a node that is behind has answered; export from one node");
    }
    if (before.catalog.messagesFrom().sequence() < next
        && next < now.catalog.messagesFrom().sequence()) {
      throw new CommandFailedException(
          "the messages from entry %d on were trimmed during the export; repeat it"
              .formatted(next));
    }
    view = now;
    return !now.catalog.equals(before.catalog);
  }

  private static @Nullable View ask(ReplogClient client) throws ClientException {
    for (int attempt = 1; ; attempt++) {
      KeptFiles told = client.keptFiles();
      if (told == null) {
        return null;
      }
      try {
        return new View(
            told,
            Catalog.decode(
                Hash.parse(told.catalog()), client.keptFile(told.catalog(), Catalog.MAX_BYTES)));
      } catch (ProblemException e) {
        if (e.problem().status() != 404 || attempt == MAX_OVERTAKEN) {
          throw e;
        }
      } catch (KeptFileException e) {
        throw damaged(e);
      }
    }
  }

  private static Stream<Entry> messagesOf(KeptFile.Run run) {
    try {
      return FrameCodec.decodeAll(run.frames().bytes().duplicate()).stream()
          .flatMap(frame -> frame.entries().stream());
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("a block with the right hash has a damaged frame", e);
    }
  }

  private static CommandFailedException damaged(KeptFileException e) {
    return new CommandFailedException(
        "the node's " + e.getMessage() + "; export from another node");
  }
}
