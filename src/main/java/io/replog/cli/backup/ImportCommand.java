package io.replog.cli.backup;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Progress;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.TextInput;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.CompactionStatus;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.config.StrictGzipInputStream;
import io.replog.core.Entry;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamName;
import java.io.BufferedInputStream;
import java.io.EOFException;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
import java.util.List;
import java.util.Objects;
import java.util.zip.ZipException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code replog import}. */
@Command(
    name = "import",
    description =
        "Appends the entries of an export file to an empty cluster, with the same sequences and"
            + " idempotency keys. Continues an interrupted import if the cluster already contains"
            + " the first entries of the file. For a file with streams, start the master with"
            + " replog.streams.enabled=false.",
    footer = {
      "",
      "The command verifies the file's hash chain, and stops at a changed or missing line."
          + " It sends up to 500 entries in one request. After a lost response, it compares the"
          + " messages that the cluster has stored, and sends the rest. If a takeover has dropped"
          + " earlier entries, repeat the command. If a key occurs twice, the later message can"
          + " lose its key; the command reports how many did.",
      "",
      "Compaction appends entries of its own, which would stop the import. So the master"
          + " suspends compaction during an import. It resumes compaction after a minute without"
          + " an imported entry, after a restart, or if a disk is nearly full. To be sure that"
          + " compaction stays off, set replog.streams.enabled=false also for a file without"
          + " streams.",
      "",
      "The command exits with 1 if the cluster has lost the first append of a stream. It also names"
          + " each stream whose beginning the file lacks, but cannot name a stream that has no"
          + " entry in the file at all. If the file begins in the middle of a write to streams, the"
          + " command leaves that write out and warns. If the file ends in the middle of a write to"
          + " a stream, the command leaves that write out and fails. Repeat the export and the"
          + " import before you enable streams again."
    })
public final class ImportCommand extends ReplogCommand {
  private static final String STANDARD_INPUT = "-";

  @Parameters(
      index = "0",
      arity = "0..1",
      paramLabel = "FILE|-",
      description = "The export file, plain or compressed with gzip. Default: the standard input.")
  private String file = STANDARD_INPUT;

  @Option(
      names = "--renumber",
      description =
          "Accept an export that has holes or does not begin with entry 1. Its messages get new"
              + " sequences, starting with 1.")
  private boolean renumber;

  /** Number of entries that have a key in the file but were appended without it. */
  private long withoutKey;

  @Mixin private final ConnectionOptions node = new ConnectionOptions();

  @Override
  public Integer call() throws ClientException {
    PrintWriter err = err();
    Progress progress = new Progress(err);
    try (InputStream packed = open();
        InputStream in = unpacked(packed);
        ReplogClient client = node.client()) {
      ImportSource source = new ImportSource(new ExportedLines(in, name()), name(), renumber);
      long last = load(client, source, progress);
      if (source.needsMore()) {
        throw new CommandFailedException(
            "imported up to entry %d, but %s is incomplete, so streams may be missing. Repeat the export, and import it into an empty cluster"
                .formatted(last, name()));
      }
      if (source.lastLeftOut() > 0) {
        err.printf(
            "Warning: %s begins inside a write to streams; the import has left out the rest of that"
                + " write, up to entry %d%n",
            name(), source.lastLeftOut());
      }
      for (String stream : source.cutStreams()) {
        err.printf(
            "Warning: %s lacks the beginning of the stream %s, so it cannot be read%n",
            name(), StreamName.toPath(stream));
      }
      if (source.isMarked()) {
        err.printf(
            "Warning: %s ends before it describes all its streams, so the nodes confirm no read of"
                + " a stream. Repeat the export and the import, or enable streams to give the"
                + " missing ones up%n",
            name());
      }
      if (source.isInsideFrame()) {
        throw new CommandFailedException(
            ("imported up to entry %d; %s has only a part of the next write of a stream. Repeat the"
                    + " export to complete the file, and then the import")
                .formatted(last, name()));
      }
      if (withoutKey > 0) {
        err.println(
            ("replog: %d entries were appended without their idempotency keys: the log contains"
                    + " these keys more than once, and the cluster would treat the later entries as"
                    + " retries")
                .formatted(withoutKey));
      }
      err.println(
          last == 0
              ? "Warning: " + name() + " is empty; nothing was imported"
              : "Imported " + name() + " up to entry " + last);
    } catch (EOFException | ZipException e) {
      throw new CommandFailedException("the gzip data of " + name() + " is incomplete or damaged");
    } catch (CharacterCodingException e) {
      throw new CommandFailedException(name() + " begins as UTF-16, but is damaged");
    } catch (IOException | UncheckedIOException e) {
      throw new CommandFailedException("cannot read " + name() + ": " + e.getMessage());
    } finally {
      progress.clear();
    }
    return ExitCodes.DONE;
  }

  private InputStream open() throws IOException {
    return file.equals(STANDARD_INPUT) ? System.in : new FileInputStream(file);
  }

  private static InputStream unpacked(InputStream file) throws IOException {
    InputStream in = new BufferedInputStream(file);
    in.mark(2);
    boolean isGzip = in.read() == 0x1f && in.read() == 0x8b;
    in.reset();
    return TextInput.asUtf8(isGzip ? new StrictGzipInputStream(in, 1 << 16) : in);
  }

  private String name() {
    return file.equals(STANDARD_INPUT) ? "the standard input" : file;
  }

  private long load(ReplogClient client, ImportSource source, Progress progress)
      throws ClientException, IOException {
    ImportBatches batches = new ImportBatches(client, compare(client, source), err());
    for (List<Entry> frame = source.nextFrame(); !frame.isEmpty(); frame = source.nextFrame()) {
      batches.add(frame);
      progress.show(() -> "imported up to " + batches.lastSequence());
    }
    batches.flush();
    progress.clear();
    withoutKey += batches.withoutKey();
    ImportCheck.requireStreams(client, batches.awaitCommitted(), source, err());
    return batches.lastSequence();
  }

  /**
   * Checks that the cluster is empty or contains only the first entries of the file. Returns its
   * last sequence.
   */
  private long compare(ReplogClient client, ImportSource source) throws ClientException {
    ClusterView view = client.cluster();
    boolean isTrimmed = view.firstSequence() != null && view.firstSequence() > 1;
    CompactionStatus compaction = view.compaction();
    if (compaction != null && compaction.boundary() > 1 && client.keptFiles() != null) {
      throw new CommandFailedException("the cluster is not empty: its log has been compacted");
    }
    if (compaction != null && compaction.state() != null && compaction.heldBy() == null) {
      err()
          .println(
              "Warning: after a break in this import, a step of compaction could end it for good."
                  + " For a long file, start the masters with replog.streams.enabled=false");
    }
    long[] last = {0};
    client
        .log()
        .showEntries()
        .read(
            new Read(0, null, null),
            existing -> {
              Entry entry;
              try {
                do { // retention may have passed the first entries of an earlier run
                  entry = source.next();
                } while (entry != null && ++last[0] < existing.sequence());
              } catch (IOException e) {
                throw new UncheckedIOException(e);
              }
              if (entry == null) {
                throw new CommandFailedException(
                    "the cluster is not empty: it has entry %2$d, and %1$s ends before that"
                        .formatted(name(), existing.sequence()));
              }
              if (StreamEntry.KEY.equals(existing.key()) && existing.message().isEmpty()) {
                throw new CommandFailedException(
                    "the cluster is not empty, and only the role operate may compare its entries of"
                        + " streams");
              }
              boolean same = entry.message().equals(existing.message());
              String key = entry.key();
              boolean needsKey = existing.key() != null || ImportSource.beginsStreamFrame(entry);
              if (!same || (needsKey && !Objects.equals(existing.key(), key))) {
                throw new CommandFailedException(
                    "the cluster is not empty, and its entry %2$d differs from %1$s"
                        .formatted(name(), existing.sequence()));
              }
              if (existing.key() == null && key != null) {
                withoutKey++; // an earlier import appended it without the key
              }
            });
    if (isTrimmed && last[0] == 0) {
      throw new CommandFailedException("the cluster is not empty: its log has been trimmed");
    }
    if (source.isInsideFrame()) {
      throw new CommandFailedException(
          "the cluster is not empty, and its log ends inside a write of a stream of " + name());
    }
    return last[0];
  }
}
