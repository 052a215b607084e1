package io.replog.cli.backup;

import static java.util.Objects.requireNonNullElse;

import io.replog.cli.access.ConnectionOptions;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Progress;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.cli.terminal.TextInput;
import io.replog.client.Append;
import io.replog.client.Appended;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.CompactionStatus;
import io.replog.client.ProblemException;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;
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
            + " replog.streams.enabled=false.")
public final class ImportCommand extends ReplogCommand {
  private static final String STANDARD_INPUT = "-";
  private static final int MAX_BATCH_ENTRIES = 500;
  private static final int MAX_BATCH_BYTES = 1 << 20;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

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

  private interface Request {
    Appended send() throws ClientException;
  }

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
            "imported up to entry %d, but %s is incomplete, so streams may be missing. Repeat the export, and then the import"
                .formatted(last, name()));
      }
      for (String stream : source.cutStreams()) {
        err.printf(
            "Warning: %s lacks the beginning of the stream %s, so it cannot be read%n",
            name(), StreamName.toPath(stream));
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
    long next = compare(client, source) + 1;
    List<String> batch = new ArrayList<>();
    String batchKey = null;
    long bytes = 0;
    for (List<Entry> frame = source.nextFrame(); !frame.isEmpty(); frame = source.nextFrame()) {
      String key = frame.getFirst().key();
      long size = frame.stream().mapToLong(entry -> entry.payload().length).sum();
      boolean full =
          batch.size() + frame.size() > MAX_BATCH_ENTRIES || bytes + size > MAX_BATCH_BYTES;
      // a key applies to a whole request
      if (full || !Objects.equals(key, batchKey)) {
        next = append(client, batch, batchKey, next);
        bytes = 0;
      }
      frame.forEach(entry -> batch.add(entry.message()));
      batchKey = key;
      bytes += size;
      if (key != null && !key.equals(StreamEntry.KEY)) {
        next = append(client, batch, key, next);
        bytes = 0;
      }
      long appended = next - 1;
      progress.show(() -> "imported up to " + appended);
    }
    next = append(client, batch, batchKey, next);
    progress.clear();
    ImportCheck.requireStreams(client, awaitCommitted(client, next - 1), source, err());
    return next - 1;
  }

  /**
   * Appends the batch and clears it. The cluster rejects the batch if its first entry would not get
   * the expected sequence. Returns the next sequence.
   */
  private long append(ReplogClient client, List<String> batch, @Nullable String key, long sequence)
      throws ClientException {
    if (batch.isEmpty()) {
      return sequence;
    }
    try {
      return appendAt(client, batch, key, sequence);
    } catch (ClientException e) {
      if (e instanceof ProblemException refused && refused.problem().status() == 412) {
        throw ImportCheck.overtaken(
            sequence - 1, requireNonNullElse(client.cluster().lastSequence(), sequence));
      }
      err()
          .printf(
              "replog: imported up to entry %d; repeat the command to continue%n", sequence - 1);
      throw e;
    }
  }

  private long appendAt(
      ReplogClient client, List<String> batch, @Nullable String key, long sequence)
      throws ClientException {
    long after = sequence + batch.size();
    if (StreamEntry.KEY.equals(key)) {
      Append frames = new Append(batch, "1", false, null, null, sequence);
      var _ = send(() -> client.importStreamEntries(frames));
      batch.clear();
      return after;
    }
    Append withKey = new Append(batch, "1", false, null, key, sequence);
    boolean appended = key != null && appendWithKey(client, withKey, sequence);
    if (!appended) {
      Append plain = new Append(batch, "1", false, null, null, sequence);
      Appended result = send(() -> client.append(plain));
      if (result.firstSequence() != sequence) {
        throw new CommandFailedException(
            ("entry %d has the same content as entry %d, so the cluster treats it as a retry;"
                    + " import into a cluster with deduplication=key")
                .formatted(sequence, result.firstSequence()));
      }
    }
    if (key != null && !appended) {
      withoutKey++;
    }
    batch.clear();
    return after;
  }

  /**
   * Appends a message with its idempotency key. Returns false if the cluster still knows the key
   * from an earlier entry and therefore appended nothing. The exported log can contain a key twice
   * because the original cluster had forgotten the key before its second use.
   */
  private static boolean appendWithKey(ReplogClient client, Append append, long sequence)
      throws ClientException {
    try {
      return send(() -> client.append(append)).firstSequence() == sequence;
    } catch (ProblemException e) {
      if (e.problem().name().equals("key-reused")) {
        return false;
      }
      throw e;
    }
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

  /**
   * Waits until all entries are committed. The import appends with {@code w=1} and without fsync,
   * which is faster.
   */
  private static ClusterView awaitCommitted(ReplogClient client, long last) throws ClientException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      ClusterView view = client.cluster();
      Long committed = view.committedSequence();
      if (committed != null && committed >= last) {
        return view;
      }
      Long inLog = view.lastSequence();
      boolean isActive = view.active() != null && view.node().equals(view.active().node());
      if (isActive && inLog != null && inLog < last) {
        throw ImportCheck.overtaken(last, inLog);
      }
      if (System.nanoTime() - deadline >= 0) {
        throw new CommandFailedException(
            ("all entries are appended, but only entries up to %s are committed. The master goes"
                    + " on; repeat the command to wait for the others")
                .formatted(committed));
      }
      pause();
    }
  }

  /**
   * Retries while the master is overloaded, for example because the token exceeds its rate, and
   * while it starts compaction for the first cap or cut.
   */
  private static Appended send(Request request) throws ClientException {
    long deadline = System.nanoTime() + TIMEOUT.toNanos();
    while (true) {
      try {
        return request.send();
      } catch (ProblemException e) {
        if (!Set.of("overloaded", "not-active").contains(e.problem().name())
            || System.nanoTime() - deadline >= 0) {
          throw e;
        }
        pause();
      }
    }
  }

  private static void pause() {
    try {
      Thread.sleep(POLL_INTERVAL);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new CommandFailedException("interrupted; repeat the command to continue");
    }
  }
}
