package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.micronaut.http.HttpResponse;
import io.replog.core.Hash;
import io.replog.core.stream.StreamName;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.http.forward.Forwarder;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.problem.ProblemException;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.node.api.ClusterView;
import io.replog.node.api.MasterApi;
import io.replog.node.api.MasterApi.ReadPermit;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.api.StreamApi;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Looks a stream up in a table that has every change which was acknowledged before the call. The
 * active master gets the committed sequence from a quorum, and any other node from the master.
 * Reads share one such request, but only if it was sent after they arrived. Thread-safe.
 */
@Singleton
public final class Confirmation implements StreamApi.Listener {
  /** Pause before a read without confirmation tries again. */
  static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  /** Longest wait for the committed sequence, and until this node has applied it. */
  private static final Duration LIMIT = Duration.ofSeconds(3);

  /** An empty page with the cursor of the committed entry. */
  private static final String READ_INDEX = "/messages?concern=linearizable&last=0";

  /** An empty page without a cursor, for releases up to 0.2.0, which reject {@code last}. */
  private static final String OLD_READ_INDEX =
      "/messages?concern=linearizable&limit=1&from=" + (1L << 62);

  private static final Pattern COMMITTED = Pattern.compile("\"committed\":([0-9]{1,18})");

  /** The first four bytes of a hash, in a page's cursor or in the answer of {@code /hash}. */
  private static final Pattern HASH =
      Pattern.compile("\"(?:cursor\":\"[0-9]+-|hash\":\")([0-9a-f]{8})");

  private static final Problem LATE =
      new Problem(Kind.BEHIND, "this node could not confirm in time that its streams are current");

  /**
   * What this node knows about a stream.
   *
   * @param row null if the table has no such stream
   * @param doubt null if the row is confirmed; otherwise the response in place of "no more data"
   * @param resets how often the node had discarded its table before the confirmation
   */
  public record View(@Nullable StreamRow row, @Nullable Problem doubt, int resets) {
    /**
     * Returns the row of a confirmed view.
     *
     * @throws ProblemException 404, or 410 for a deleted source of forks
     */
    StreamRow existing(String name) {
      if (row == null) {
        throw new ProblemException(
            Problem.notFound("there is no stream " + StreamName.toPath(name)));
      } else if (row.gone()) {
        throw new ProblemException(
            new Problem(Kind.GONE, "the stream " + StreamName.toPath(name) + " is deleted"));
      }
      return row;
    }
  }

  /** The committed sequence, or why it is unknown. */
  private record Index(long sequence, @Nullable Problem doubt) {
    static Index unknown(Problem doubt) {
      return new Index(0, doubt);
    }
  }

  private final Node node;
  private final Forwarder forwarder;
  private Set<Consumer<Index>> next = new LinkedHashSet<>();
  private boolean isAsking;

  /**
   * A reset voids earlier confirmations: the new log can reach their sequence before the entry that
   * restates a stream.
   */
  private final AtomicInteger resets = new AtomicInteger();

  Confirmation(Node node, Forwarder forwarder) {
    this.node = node;
    this.forwarder = forwarder;
    var _ = node.streams().onChange(this);
  }

  /** Completes on any thread; perhaps never, once the response has ended. */
  public CompletableFuture<View> lookUp(
      String name, AsyncResponse pending, ClientConnection connection) {
    return lookUp(name, pending, connection, row -> row);
  }

  /**
   * @param needed returns the part of the row that the view keeps
   */
  CompletableFuture<View> lookUp(
      String name,
      AsyncResponse pending,
      ClientConnection connection,
      UnaryOperator<StreamRow> needed) {
    CompletableFuture<View> view = new CompletableFuture<>();
    int before = resets.get();
    Consumer<Index> read =
        index -> {
          if (!view.isDone()) {
            pending.closeAfter(
                view,
                node.streams()
                    .lookUp(
                        name,
                        index.sequence(),
                        found ->
                            view.complete(
                                new View(
                                    found.row() == null ? null : needed.apply(found.row()),
                                    resets.get() == before ? index.doubt() : LATE,
                                    before))));
          }
        };
    pending.closeAfter(view, connection.schedule(LIMIT, () -> read.accept(Index.unknown(LATE))));
    pending.closeAfter(view, join(read));
    return view;
  }

  /**
   * Returns the whole table, at least as new as a confirmed view. Waits for the node's thread.
   *
   * @throws ProblemException 503, if the view no longer holds
   */
  StreamTable.Snapshot snapshot(View view) {
    CompletableFuture<StreamApi.@Nullable Listing> pending = new CompletableFuture<>();
    try (var _ = node.streams().list(0, pending::complete)) {
      StreamApi.Listing listing =
          pending.completeOnTimeout(null, LIMIT.toMillis(), TimeUnit.MILLISECONDS).join();
      if (listing == null || resets.get() != view.resets()) {
        throw new ProblemException(LATE);
      }
      return listing.table();
    }
  }

  @Override
  public void changed(StreamTable.Applied change) {}

  @Override
  public void reset() {
    resets.incrementAndGet();
  }

  private Cancellable join(Consumer<Index> read) {
    boolean isFirst;
    synchronized (this) {
      next.add(read);
      isFirst = !isAsking;
      isAsking = true;
    }
    if (isFirst) {
      askForWaiting();
    }
    return () -> {
      synchronized (this) {
        next.remove(read);
      }
    };
  }

  private void askForWaiting() {
    Set<Consumer<Index>> round;
    synchronized (this) {
      round = next;
      next = new LinkedHashSet<>();
      isAsking = !round.isEmpty();
    }
    if (!round.isEmpty()) {
      // not on the node's thread, because a round can have thousands of reads
      long own = Math.max(node.streams().appliedSequence(), node.watermarks().committedSequence());
      CompletableFuture<ReadPermit> permit = new CompletableFuture<>();
      var _ =
          permit
              .thenComposeAsync(given -> index(given, own))
              .exceptionally(failure -> withoutMaster(failure.toString()))
              .thenAccept(
                  index -> {
                    askForWaiting();
                    round.forEach(read -> read.accept(index));
                  });
      node.readIndex(permit::complete);
    }
  }

  private CompletableFuture<Index> index(ReadPermit permit, long own) {
    ClusterView.Active active = node.cluster().active();
    if (permit instanceof MasterApi.NotMaster
        && active != null
        && !active.node().equals(node.id())) {
      String master = active.url();
      return ask(master, READ_INDEX)
          .thenCompose(
              page -> page.code() == 400 ? ask(master, OLD_READ_INDEX) : completedFuture(page))
          .thenCompose(page -> unlessDiverged(master, page, own));
    }
    return completedFuture(
        switch (permit) {
          case ReadPermit.Granted(long committed) -> new Index(committed, null);
          case ReadPermit.NoQuorum(int needed, int available) ->
              Index.unknown(Problem.noQuorum(needed, available));
          case ReadPermit.Overloaded() ->
              Index.unknown(new Problem(Kind.OVERLOADED, "too many reads wait for a quorum"));
          case MasterApi.NotMaster _ -> withoutMaster("it knows of no active master");
        });
  }

  /**
   * A master has all that this node had committed before it asked, unless a recovery or a restore
   * has given these entries up. Such a node commits nothing further, so it never reaches a higher
   * sequence. But it would pass the wait for any other, with abandoned streams.
   *
   * @param own this node's committed sequence before it asked
   */
  private CompletableFuture<Index> unlessDiverged(String master, HttpResponse<?> page, long own) {
    String committed = find(COMMITTED, page);
    if (committed == null) {
      return completedFuture(failed(page));
    }
    long sequence = Long.parseLong(committed);
    if (sequence != own || own == 0) {
      return completedFuture(sequence < own ? diverged() : new Index(sequence, null));
    }
    return (find(HASH, page) == null ? ask(master, "/hash/" + own) : completedFuture(page))
        .thenApplyAsync(answer -> compareHashes(answer, own));
  }

  /** May read the disk. */
  private Index compareHashes(HttpResponse<?> answer, long sequence) {
    String theirs = find(HASH, answer);
    Hash ours = node.log().hashAt(sequence).orElse(null);
    if (theirs == null) {
      return failed(answer);
    } else if (ours == null) {
      return Index.unknown(LATE); // the log has been trimmed or restarted meanwhile
    }
    return ours.toString().startsWith(theirs) ? new Index(sequence, null) : diverged();
  }

  private CompletableFuture<HttpResponse<?>> ask(String master, String target) {
    return forwarder.ask(master, target, Duration.ZERO);
  }

  private static @Nullable String find(Pattern member, HttpResponse<?> answer) {
    if (answer.code() == 200 && answer.body() instanceof byte[] body) {
      Matcher found = member.matcher(new String(body, UTF_8));
      return found.find() ? found.group(1) : null;
    }
    return null;
  }

  private static Index failed(HttpResponse<?> answer) {
    return withoutMaster("its request to the master has ended with status " + answer.code());
  }

  private static Index diverged() {
    return withoutMaster(
        "its log has diverged, since it has committed entries that the master lacks");
  }

  private static Index withoutMaster(String why) {
    return Index.unknown(
        new Problem(
            Kind.NOT_ACTIVE, "this node cannot confirm that its streams are current: " + why));
  }
}
