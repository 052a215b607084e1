package io.replog.http.follow;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.MutableHttpResponse;
import io.replog.core.ReadConcern;
import io.replog.history.ReadExecutor;
import io.replog.http.problem.ProblemException;
import io.replog.http.read.CursorLocator;
import io.replog.http.read.CursorLocator.Location;
import io.replog.http.read.ReadableLog;
import io.replog.http.response.ChunkPublisher;
import io.replog.http.response.ChunkSource;
import io.replog.http.response.ClientConnection;
import io.replog.http.response.MemoryBudget;
import io.replog.http.response.OpenResponses;
import io.replog.http.response.Permits;
import io.replog.http.response.ReaderThreads;
import io.replog.http.response.ServerSentEvents;
import io.replog.http.settings.HttpSettings;
import io.replog.node.api.Node;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.read.IsolationWatch;
import io.replog.node.read.ReadQuery;
import io.replog.replication.http.StreamBody;
import jakarta.inject.Named;
import jakarta.inject.Singleton;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Opens live streams of server-sent events: the log for {@code MessagesController}, and the
 * cluster's status for {@code ClusterController}. {@code HttpLimits.streams} is the maximum number
 * of open streams.
 */
@Singleton
public final class TailStreams {
  /** Events are always UTF-8, but some clients assume Latin-1 for text without a charset. */
  static final String CONTENT_TYPE = "text/event-stream; charset=utf-8";

  /** Without {@code no-transform}, Next.js compresses events, and so holds them back. */
  public static final String CACHE_CONTROL = "no-store, no-transform";

  private final Node node;
  private final ReadableLog log;
  private final CursorLocator cursors;
  private final OpenResponses openResponses;
  private final MemoryBudget memory;
  private final IsolationWatch isolation;

  private final Permits openStreams;
  private final FollowerCounts followers = new FollowerCounts();
  private final ReadExecutor readers;
  private final ReadExecutor longReaders;
  private final SharedTail local;
  private final SharedTail committed;
  private final Map<ScheduledExecutorService, FanOut> fanOutByLoop = new ConcurrentHashMap<>();

  TailStreams(
      Node node,
      ReadableLog log,
      CursorLocator cursors,
      OpenResponses openResponses,
      HttpSettings settings,
      MemoryBudget memory,
      IsolationWatch isolation,
      @Named(ReaderThreads.READERS) ReadExecutor readers,
      @Named(ReaderThreads.LONG_READERS) ReadExecutor longReaders) {
    this.node = node;
    this.log = log;
    this.cursors = cursors;
    this.openStreams = new Permits(settings.limits().streams());
    this.openResponses = openResponses;
    this.memory = memory;
    this.isolation = isolation;
    this.readers = readers;
    this.longReaders = longReaders;
    this.local = new SharedTail(node, ReadConcern.LOCAL, readers);
    this.committed = new SharedTail(node, ReadConcern.MAJORITY, readers);
  }

  /**
   * Opens a stream of log entries.
   *
   * @param location result of looking up the query's cursor; null if the query has no cursor
   */
  public HttpResponse<?> open(
      ReadQuery query, @Nullable Location location, ClientConnection connection) {
    return events(
        new TailSource(
            node,
            log,
            cursors,
            query,
            location,
            query.concern() == ReadConcern.LOCAL ? local : committed,
            fanOut(connection),
            memory.newShare(),
            new NoMasterNotice(node, isolation, connection),
            connection),
        connection);
  }

  public Permits openStreams() {
    return openStreams;
  }

  /** Returns where the live readers on a client's event loop take turns to write. */
  public FanOut fanOut(ClientConnection connection) {
    return fanOutByLoop.computeIfAbsent(
        connection.channel().eventLoop(), loop -> new FanOut(loop, node::watermarks));
  }

  /**
   * Counts an event stream or a poll until the result is closed, once.
   *
   * @throws ProblemException 503, if the maximum number is open
   */
  public Cancellable admit(ClientConnection connection) {
    if (!openStreams.tryAcquire()) {
      connection.letGo();
      followers.logLargest();
      throw new ProblemException(openStreams.exceeded("open event streams and polls"));
    }
    Cancellable counted = followers.add(connection);
    return () -> {
      counted.close();
      openStreams.release();
    };
  }

  /**
   * Opens a stream of any events, with heartbeats so that both sides detect a broken connection.
   *
   * @throws ProblemException 503, if the maximum number of streams is open
   */
  public MutableHttpResponse<?> events(ChunkSource events, ClientConnection connection) {
    Cancellable place = admit(connection);
    ChunkPublisher stream =
        new ChunkPublisher(
            null,
            new ServerSentEvents(events, connection, openResponses, place::close),
            connection,
            readers,
            longReaders);
    return HttpResponse.ok(new StreamBody(stream))
        .contentType(CONTENT_TYPE)
        .header(HttpHeaders.CACHE_CONTROL, CACHE_CONTROL)
        .header("X-Accel-Buffering", "no"); // nginx would hold back events until its buffer is full
  }
}
