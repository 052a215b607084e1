package io.replog.cli.backup;

import static java.util.Objects.requireNonNullElse;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.client.Append;
import io.replog.client.Appended;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.LogRecord;
import io.replog.client.Problem;
import io.replog.client.ProblemException;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.core.Entry;
import java.io.PrintWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Sends the entries of {@link ImportCommand} in batches, one batch at a time. A batch has either
 * stream frames, or messages with their keys. Each request names the sequence that it expects, so
 * the cluster stores no entry twice or at another sequence.
 */
final class ImportBatches {
  private static final int MAX_ENTRIES = 500;
  private static final int MAX_BYTES = 1 << 20;
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

  private final ReplogClient client;
  private final PrintWriter err;
  private final List<String> messages = new ArrayList<>();
  private final List<@Nullable String> keys = new ArrayList<>();
  private long bytes;
  private boolean isOfStreams;
  private long lastSequence;
  private long withoutKey;

  private interface Request {
    Appended send() throws ClientException;
  }

  /**
   * @param lastSequence the last entry that the cluster has already
   */
  ImportBatches(ReplogClient client, long lastSequence, PrintWriter err) {
    this.client = client;
    this.lastSequence = lastSequence;
    this.err = err;
  }

  /** Adds a message or a whole stream frame. Sends the earlier entries if it does not fit them. */
  void add(List<Entry> frame) throws ClientException {
    boolean isOfStream = ImportSource.beginsStreamFrame(frame.getFirst());
    long size = frame.stream().mapToLong(entry -> entry.payload().length).sum();
    if (isOfStream != isOfStreams
        || messages.size() + frame.size() > MAX_ENTRIES
        || bytes + size > MAX_BYTES) {
      flush();
    }
    for (Entry entry : frame) {
      messages.add(entry.message());
      keys.add(entry.key());
    }
    isOfStreams = isOfStream;
    bytes += size;
  }

  /** Sends all entries that were added. */
  void flush() throws ClientException {
    try {
      while (!messages.isEmpty()) {
        try {
          sendBatch();
        } catch (ClientException e) {
          recover(e);
        }
      }
    } catch (ClientException e) {
      err.printf("replog: imported up to entry %d; repeat the command to continue%n", lastSequence);
      throw e;
    }
    bytes = 0;
  }

  long lastSequence() {
    return lastSequence;
  }

  /** Returns how many entries were appended without their key. */
  long withoutKey() {
    return withoutKey;
  }

  /**
   * Waits until all entries are committed. The import appends with {@code w=1} and without fsync,
   * which is faster.
   */
  ClusterView awaitCommitted() throws ClientException {
    return awaitCommitted(lastSequence);
  }

  private ClusterView awaitCommitted(long last) throws ClientException {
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
            ("entries up to %d are appended, but only entries up to %s are committed. The master"
                    + " goes on; repeat the command to wait for the others")
                .formatted(last, committed));
      }
      pause();
    }
  }

  private void sendBatch() throws ClientException {
    var append = new Append(messages, "1", false, null, null, lastSequence + 1);
    Appended result =
        send(
            () ->
                isOfStreams
                    ? client.importStreamEntries(append)
                    : client.importMessages(append, keys));
    if (!isOfStreams && result.firstSequence() != lastSequence + 1) {
      throw new CommandFailedException(
          ("entry %d has the same content as entry %d, so the cluster treats it as a retry;"
                  + " import into a cluster with deduplication=key")
              .formatted(lastSequence + 1, result.firstSequence()));
    }
    advance(messages.size());
  }

  /** Changes the batch so that the cluster can take it, or throws. */
  private void recover(ClientException failure) throws ClientException {
    // after a lost response, the refusal of the repetition is the cause
    Throwable refusal = failure instanceof ProblemException ? failure : failure.getCause();
    if (!(refusal instanceof ProblemException refused)) {
      throw failure;
    }
    Problem problem = refused.problem();
    if (problem.status() == 412) {
      skipStored(problem);
    } else if (problem.name().equals("key-reused")) {
      // the original cluster had forgotten these keys before their second use
      var named = Set.of(problem.facts().getOrDefault("indexes", "0").split(", ", -1));
      int[] reused =
          IntStream.range(0, keys.size())
              .filter(index -> keys.get(index) != null && named.contains(String.valueOf(index)))
              .toArray();
      if (reused.length == 0) {
        throw failure;
      }
      IntStream.of(reused).forEach(this::dropKey);
    } else {
      throw failure;
    }
  }

  /**
   * Passes over the entries that a request has stored although its response was lost. A new master
   * may have only the first entries of that request.
   */
  private void skipStored(Problem mismatch) throws ClientException {
    String next = mismatch.facts().getOrDefault("nextSequence", "");
    long lastInLog =
        next.matches("\\d{1,18}")
            ? Long.parseLong(next) - 1
            : requireNonNullElse(client.cluster().lastSequence(), lastSequence + 1);
    long count = lastInLog - lastSequence;
    if (isOfStreams || count < 1 || count > messages.size()) {
      throw ImportCheck.overtaken(lastSequence, lastInLog);
    }
    var _ = awaitCommitted(lastInLog);
    List<LogRecord> stored = new ArrayList<>();
    client.log().showEntries().read(new Read(lastSequence + 1, count, "majority"), stored::add);
    if (stored.isEmpty()) {
      throw new CommandFailedException(
          "the node does not show entry %d yet; repeat the command to continue"
              .formatted(lastSequence + 1));
    }
    for (LogRecord entry : stored) {
      if (!entry.message().equals(messages.getFirst())
          || !Objects.equals(entry.key(), keys.getFirst())) {
        throw ImportCheck.overtaken(lastSequence, lastInLog);
      }
      advance(1);
    }
  }

  private void advance(int count) {
    messages.subList(0, count).clear();
    keys.subList(0, count).clear();
    lastSequence += count;
  }

  private void dropKey(int index) {
    keys.set(index, null);
    withoutKey++;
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
