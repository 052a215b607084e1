package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.micronaut.http.HttpResponse;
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

  /** An empty page beyond the end of any log, which every release answers. */
  private static final String READ_INDEX =
      "/messages?concern=linearizable&limit=1&from=" + (1L << 62);

  private static final Pattern COMMITTED = Pattern.compile("\"committed\":([0-9]{1,18})");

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
      long applied = node.streams().appliedSequence();
      CompletableFuture<ReadPermit> permit = new CompletableFuture<>();
      var _ =
          permit
              .thenComposeAsync(given -> index(given, applied))
              .exceptionally(failure -> withoutMaster(failure.toString()))
              .thenAccept(
                  index -> {
                    askForWaiting();
                    round.forEach(read -> read.accept(index));
                  });
      node.readIndex(permit::complete);
    }
  }

  private CompletableFuture<Index> index(ReadPermit permit, long appliedBefore) {
    ClusterView.Active active = node.cluster().active();
    if (permit instanceof MasterApi.NotMaster
        && active != null
        && !active.node().equals(node.id())) {
      return forwarder
          .ask(active.url(), READ_INDEX, Duration.ZERO)
          .thenApply(answer -> unlessDiverged(parse(answer), appliedBefore));
    }
    return CompletableFuture.completedFuture(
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
   * A master has committed all that this node had applied before it asked, unless a recovery or a
   * restore has given these entries up. Such a node would pass every wait, with abandoned streams.
   */
  private static Index unlessDiverged(Index index, long appliedBefore) {
    return index.doubt() == null && index.sequence() < appliedBefore
        ? withoutMaster(
            "its log has diverged, since it has committed entries that the master lacks")
        : index;
  }

  private static Index parse(HttpResponse<?> answer) {
    if (answer.code() == 200 && answer.body() instanceof byte[] body) {
      Matcher committed = COMMITTED.matcher(new String(body, UTF_8));
      if (committed.find()) {
        return new Index(Long.parseLong(committed.group(1)), null);
      }
    }
    return withoutMaster("its request to the master has ended with status " + answer.code());
  }

  private static Index withoutMaster(String why) {
    return Index.unknown(
        new Problem(
            Kind.NOT_ACTIVE, "this node cannot confirm that its streams are current: " + why));
  }
}
