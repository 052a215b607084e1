package io.replog.cli.backup;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.Progress;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.CompactionStatus;
import io.replog.client.LogRecord;
import io.replog.client.LostAnswerException;
import io.replog.client.ProblemException;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.storage.disk.StorageException;
import io.replog.storage.log.EntryJsonLine;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog export}. */
@Command(
    name = "export",
    description =
        "Writes all committed entries with their hashes to a file, one JSON document per line, and"
            + " verifies the hashes. If the file exists, verifies it and appends the missing"
            + " entries; if compaction has passed its end, writes a new file and keeps the old one."
            + " Fails unless the master confirms that the node is current. With tokens, it needs"
            + " the role operate.",
    footer = {
      "",
      "Each line has sequence, epoch, timestamp, message, key and hash. The first line adds"
          + " previousHash, so the file alone is enough to check its hash chain. The command stops"
          + " at a changed or missing line. --file /dev/null only checks the hashes.",
      "",
      "The command refuses to continue a file that belongs to another log, that has entries"
          + " which the node lacks, or that another user could replace. If a trim or retention has"
          + " taken a message that the file lacks, it asks for a new file. After a power cut, run"
          + " it again: it continues the file or begins it anew, and deletes its hidden drafts.",
      "",
      "A node that you export with --allow-stale may have later entries than it knows as"
          + " committed. 'replog recover' keeps these.",
      "",
      "The export of a compacted log has holes, and the format version 2. If an archive"
          + " still has every entry, the export has no holes, and keeps version 1. But if that"
          + " archive has an accepted gap, or does not answer, the export takes the kept files,"
          + " and has version 2. If the archive also has entries that are older than all kept"
          + " files, the command asks for --from. If you have given up a lost kept file, the"
          + " export leaves out its entries, and warns.",
      "",
      "For a compacted log, prefer --file: an export to the standard output fails if"
          + " compaction moves entries that the export has not read yet. An interrupted export of"
          + " a compacted log begins anew, unless its file was whole before."
    })
public final class ExportCommand extends ReplogCommand {
  private static final String STANDARD_OUTPUT = "-";
  private static final int BUFFER_BYTES = 1 << 16;

  @Option(
      names = "--from",
      paramLabel = "N",
      description =
          "Sequence of the first entry. Default: the beginning of the log, also if only the archive"
              + " has it, or the entry after the last one in the file.")
  private @Nullable Long from;

  @Option(
      names = "--file",
      paramLabel = "FILE|-",
      description = "The file to write. Default: the standard output.")
  private String output = STANDARD_OUTPUT;

  @Option(
      names = "--allow-stale",
      description =
          "Export what the node knows as committed, also if no master with a majority confirms it."
              + " The export may then lack acknowledged entries.")
  private boolean allowsStale;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Override
  public Integer call() throws ClientException {
    if (from != null && from < 1) {
      throw usageError("--from starts at 1");
    }
    PrintWriter err = err();
    try (ReplogClient client = node.client()) {
      if (output.equals(STANDARD_OUTPUT)) {
        PrintWriter out = escapingOut();
        export(client, null, 1, new ExportSink.ToOutput(out));
        out.flush();
      } else {
        exportTo(client, Path.of(output), err);
      }
    } catch (FileSystemException e) { // its message may be only a path
      throw new CommandFailedException(
          "cannot write to " + output + ": " + StorageException.of(output, e).getMessage());
    } catch (IOException | UncheckedIOException e) {
      throw new CommandFailedException("cannot write to " + output + ": " + e.getMessage());
    }
    return ExitCodes.DONE;
  }

  /**
   * Fails before a new file is created. An export asks for the kept files before its first write.
   */
  private static void requireRole(ReplogClient client) throws ClientException {
    try {
      client.keptFiles();
    } catch (ProblemException e) {
      // the export meets any other problem again, and has advice for it
      if (e.problem().status() == 401 || e.problem().status() == 403) {
        throw e;
      }
    }
  }

  private void exportTo(ReplogClient client, Path path, PrintWriter err)
      throws ClientException, IOException {
    var file = new ExportFile(path);
    if (file.prepare(err)) {
      requireRole(client);
    }
    err.println(file.edit((channel, existing) -> complete(client, path, channel, existing)));
  }

  /** Brings the file up to date. Returns the report for the user. */
  private String complete(
      ReplogClient client, Path file, FileChannel channel, ExportedLines existing)
      throws ClientException, IOException {
    // the export of a compacted log is of use only once it has the state of every stream
    Entry before = existing.needsMore() ? null : existing.last();
    if (existing.needsMore()) {
      var _ = ExportRenewal.hasSameOrigin(client, file, existing);
      err().printf("%s is incomplete, so the export begins anew%n", output);
    } else if (before != null && existing.beginning() > 1) {
      err().printf("%s begins with entry %d%n", output, existing.beginning());
    }
    channel.position(before == null ? 0 : existing.completeBytes());
    long last;
    try {
      last = export(client, before == null ? null : existing, 1, new ExportSink.ToFile(channel));
    } catch (Overtaken overtaken) {
      if (!existing.lacksOnlyLineFeed()) {
        channel.truncate(existing.completeBytes()); // an import would fail at the incomplete line
      }
      return new ExportRenewal(client, file, existing)
          .run(sink -> export(client, null, overtaken.restartAt, sink));
    }
    channel.truncate(channel.position());
    return before != null && before.sequence() == last
        ? "%s already has all entries up to %d".formatted(output, last)
        : "Exported the log up to entry %d to %s".formatted(last, output);
  }

  /**
   * Exports the committed entries that the file does not have yet. Returns the last exported
   * sequence.
   *
   * @param existing the file that the export continues; null if it has no entry
   * @param earliest a new export of a compacted log leaves out earlier entries
   */
  private long export(
      ReplogClient client, @Nullable ExportedLines existing, long earliest, ExportSink sink)
      throws ClientException, IOException {
    ClusterView view = client.cluster();
    if (view.clusterId() == null && Freshness.committed(view) == 0) {
      throw new CommandFailedException(
          view.node() + " has not joined a cluster and has no log; export from another node");
    }
    Freshness freshness = allowsStale ? new Freshness(0, view) : Freshness.confirm(client, view);
    long last = exportLog(client, freshness.view(), existing, earliest, sink);
    freshness.require(last);
    return last;
  }

  private long exportLog(
      ReplogClient client,
      ClusterView view,
      @Nullable ExportedLines existing,
      long earliest,
      ExportSink sink)
      throws ClientException, IOException {
    Entry last = existing == null ? null : existing.last();
    long wanted = last != null ? last.sequence() + 1 : Objects.requireNonNullElse(from, earliest);
    if (existing != null && from != null && (from < existing.beginning() || from > wanted)) {
      throw new CommandFailedException(
          "%s has the entries from %d to %d, so --from %d does not fit; export to a new file"
              .formatted(output, existing.beginning(), wanted - 1, from));
    }
    try {
      CompactionStatus status = view.compaction();
      CompactedExport compacted;
      try {
        compacted = CompactedExport.of(client, sink, err());
      } catch (ProblemException e) {
        if (status == null || !List.of("log-damaged", "behind").contains(e.problem().name())) {
          throw e;
        }
        if (wanted < status.boundary()) {
          throw new CommandFailedException(
              "%s%nRepeat the command, or export only the log to a new file with --from %d"
                  .formatted(Failure.text(e), status.boundary()));
        }
        compacted = null; // the log alone needs no catalog
      }
      if (compacted == null || wanted >= compacted.wholeFrom()) {
        long first = last != null || from != null ? wanted : start(client, view);
        long position = sink.position();
        try {
          return export(client, view, first, Freshness.committed(view), last, sink);
        } catch (ProblemException e) {
          // a step of compaction may have overtaken the export, which then needs the kept files
          boolean isGone = e.problem().status() == 410 && !isAcceptedGap(e);
          compacted = isGone ? CompactedExport.of(client, sink, err()) : null;
          if (compacted == null || first >= compacted.wholeFrom() || !sink.discardFrom(position)) {
            throw e;
          }
        }
      }
      if (existing != null) {
        if (from != null && from != existing.beginning()) {
          throw new CommandFailedException(
              "%s ends with entry %d, and compaction has passed that entry; leave out --from to export the log anew"
                  .formatted(output, wanted - 1));
        }
        throw new Overtaken(Math.min(existing.firstSequence(), compacted.start()));
      }
      if (wanted < compacted.start()) {
        requireArchive(view, compacted.start());
      }
      return compacted.run(
          wanted,
          ExportRenewal.originOf(view),
          (first, end) -> export(client, view, first, end, null, sink));
    } catch (ProblemException e) {
      boolean isLost = isAcceptedGap(e);
      if (!isLost && !e.problem().name().equals("archive-unavailable")) {
        throw e;
      }
      String afterGap = e.problem().facts().getOrDefault("afterGap", "");
      long local = Objects.requireNonNullElse(view.firstSequence(), 1L);
      if (afterGap.matches("\\d{1,18}") && (isLost || Long.parseLong(afterGap) < local)) {
        throw new CommandFailedException(
            "%s%nThe archive has a gap. Export the entries after it to a new file with --from %s"
                .formatted(Failure.text(e), afterGap));
      }
      throw new CommandFailedException(
          "%s%nRepeat the command, or export only the node's own log to a new file with --from %d"
              .formatted(Failure.text(e), local));
    }
  }

  private static boolean isAcceptedGap(ProblemException e) {
    return e.problem().status() == 410 && e.problem().facts().containsKey("afterGap");
  }

  /** Returns the first sequence that the node serves, from its disk or from the archive. */
  private long start(ReplogClient client, ClusterView view) throws ClientException {
    long first = Objects.requireNonNullElse(view.firstSequence(), 1L);
    boolean readsArchive = view.archive() != null;
    if (first > 1 && readsArchive) {
      requireArchive(view, first);
      try {
        client.log().showEntries().read(new Read(1, 1L, "local"), _ -> {});
        return 1;
      } catch (ProblemException e) {
        String served = e.problem().facts().getOrDefault("firstSequence", "");
        if (e.problem().status() != 410 || isAcceptedGap(e) || !served.matches("\\d{1,18}")) {
          throw e;
        }
        first = Long.parseLong(served);
      }
    }
    if (first > 1) {
      escapingErr()
          .printf(
              "The export begins with entry %d: %s%n",
              first,
              readsArchive
                  ? "the earlier ones are trimmed, also in the archive"
                  : "this node has trimmed the earlier ones, and reads no archive");
    }
    return first;
  }

  /** Fails if the cluster has an archive, and the node lacks its URL. */
  private static void requireArchive(ClusterView view, long firstOnDisk) {
    if (view.archive() != null && view.archive().url().isEmpty()) {
      throw new CommandFailedException(
          ("%s lacks the URL of its cluster's archive, which may have the entries before %d. Set"
                  + " replog.archive.url there, or export without them with --from %2$d")
              .formatted(view.node(), firstOnDisk));
    }
  }

  private long export(
      ReplogClient client,
      ClusterView view,
      long first,
      long end,
      @Nullable Entry last,
      ExportSink sink)
      throws ClientException, IOException {
    if (last != null && last.sequence() > end) {
      throw new CommandFailedException(
          "%s ends with entry %d, but the node has committed only %d: the node is behind, or has a different log"
              .formatted(output, last.sequence(), end));
    }
    if (first > end) {
      if (last != null) {
        checkSameLog(client, last);
      }
      return end;
    }
    Hash before = hashAt(client, first - 1);
    if (last != null && !before.equals(last.hash())) {
      throw differentLog(output, last);
    }
    Progress progress = new Progress(err());
    Lines lines = new Lines(first, before, last == null, sink);
    long local = Objects.requireNonNullElse(view.firstSequence(), 1L);
    long page = end - first + 1;
    while (lines.next <= end) {
      long next = lines.next;
      long count = Math.min(page, end - next + 1);
      try {
        client
            .log()
            .showEntries()
            .read(
                new Read(next, count, "majority"),
                entry -> {
                  lines.take(entry);
                  progress.show(() -> "exported up to %d of %d".formatted(entry.sequence(), end));
                });
        if (lines.next != next + count) {
          break;
        }
        page = 2 * count;
      } catch (LostAnswerException | ProblemException e) {
        lines.flush();
        if (count == 1 || lines.next >= local) {
          throw e;
        }
        // A read that meets a gap in the archive drops entries before it, and may not say why.
        page = 1;
      }
    }
    lines.flush();
    progress.clear();
    if (lines.next != end + 1) {
      throw new CommandFailedException(
          "the node sent entries only up to %d, not %d; repeat the command to continue"
              .formatted(lines.next - 1, end));
    }
    return end;
  }

  private static Hash hashAt(ReplogClient client, long sequence) throws ClientException {
    try {
      return Hash.parse(client.hashAt(sequence));
    } catch (IllegalArgumentException e) {
      throw new CommandFailedException(
          "the node's hash of entry %d is not 64 hexadecimal digits".formatted(sequence));
    }
  }

  /** Checks that the node's log contains the last entry of the file. */
  private void checkSameLog(ReplogClient client, Entry last) throws ClientException {
    if (!client.hashAt(last.sequence()).equals(last.hash().toString())) {
      throw differentLog(output, last);
    }
  }

  static CommandFailedException differentLog(String file, Entry last) {
    return new CommandFailedException(
        "%s is the export of a different log: the hashes of entry %d differ"
            .formatted(file, last.sequence()));
  }

  /** Ends the attempt to continue a file whose end compaction has passed. The file is unchanged. */
  private static final class Overtaken extends RuntimeException {
    /** The new export leaves out only such archived entries as the old one has left out. */
    private final long restartAt;

    Overtaken(long restartAt) {
      this.restartAt = restartAt;
    }
  }

  /** Verifies the hashes of entries and writes the entries to the sink in blocks. */
  private static final class Lines {
    private final HashChain chain = new HashChain();
    private final ExportSink sink;
    private final ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    private Hash before;
    private boolean beginning;
    private long next;

    Lines(long next, Hash before, boolean beginning, ExportSink sink) {
      this.next = next;
      this.before = before;
      this.beginning = beginning;
      this.sink = sink;
    }

    void take(LogRecord read) {
      String hash = read.hash();
      byte[] payload = read.message().getBytes(StandardCharsets.UTF_8);
      Hash expected =
          chain.next(
              before,
              read.sequence(),
              read.epoch(),
              read.timestamp(),
              read.key() == null ? null : read.key().getBytes(StandardCharsets.UTF_8),
              payload);
      if (hash == null || !expected.toString().equals(hash)) {
        throw new CommandFailedException(
            "the hash of entry "
                + read.sequence()
                + " does not match its content and the previous entry");
      }
      Entry entry =
          new Entry(read.sequence(), read.epoch(), read.timestamp(), read.key(), payload, expected);
      try {
        new EntryJsonLine(entry, beginning ? before : null).write(buffer);
        beginning = false;
        before = expected;
        next = read.sequence() + 1;
        if (buffer.size() >= BUFFER_BYTES) {
          flush();
        }
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    void flush() throws IOException {
      sink.write(buffer.toByteArray());
      buffer.reset();
    }
  }
}
