package io.replog.client;

import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.Reader;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A client for the public HTTP API of one node.
 *
 * <ul>
 *   <li>If a response to a read is lost, the client retries and continues after the last received
 *       entry.
 *   <li>The client sends an append again only if it has an idempotency key, because only then can
 *       the node recognize the repetition.
 *   <li>The client does not follow redirects. A node that is not the master names the master in its
 *       {@link Problem}.
 * </ul>
 *
 * <p>This class is thread-safe.
 */
public final class ReplogClient implements AutoCloseable {
  private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

  private static final int COPIED_AT_ONCE = 1 << 13;

  private static final String JSON = "application/json";

  private final Credentials credentials;
  private final Transport transport;
  private final Limits limits;
  private final Map<URI, ReplogClient> others = new HashMap<>();
  private boolean isClosed;

  /**
   * Creates a client for the node at this URL, {@code http://host:port}. The constructor does not
   * connect.
   */
  public ReplogClient(URI url) {
    this(url, Credentials.NONE);
  }

  /**
   * Creates a client for a cluster that requires a token or uses TLS.
   *
   * @param credentials clients that {@link #at} creates use them too
   */
  public ReplogClient(URI url, Credentials credentials) {
    this(url, Limits.DEFAULT, credentials);
  }

  /** Creates a client with other limits. */
  public ReplogClient(URI url, Limits limits) {
    this(url, limits, Credentials.NONE);
  }

  /** Creates a client with other limits and credentials. */
  public ReplogClient(URI url, Limits limits, Credentials credentials) {
    this.credentials = credentials;
    this.limits = limits;
    this.transport = new Transport(url, limits, credentials);
  }

  /** Returns the URL of the node. */
  public URI url() {
    return transport.url();
  }

  /**
   * Creates a client for another node of the cluster, with the same limits and credentials. Leaves
   * out the token if this client uses TLS and the other URL does not: a program that listens there
   * could read the token.
   */
  public ReplogClient at(URI other) {
    boolean inPlainText = isHttps(url()) && !isHttps(other);
    return new ReplogClient(
        other, limits, inPlainText ? new Credentials(null, credentials.tls()) : credentials);
  }

  /**
   * Like {@link #at}, for a URL at which the master reaches no node. An operator can register any
   * URL, so the client has only {@linkplain Credentials#forUnproven these credentials}.
   */
  public ReplogClient atUnproven(URI other) {
    return new ReplogClient(other, limits, credentials.forUnproven(other));
  }

  private static boolean isHttps(URI url) {
    return "https".equalsIgnoreCase(url.getScheme());
  }

  /**
   * Appends messages. Returns when the write concern is met or the timeout of the append has
   * passed.
   *
   * @throws LostAnswerException if the outcome is unknown: the messages may or may not be in the
   *     log
   */
  public Appended append(Append append) throws ClientException {
    int attemptsLeft = append.key() == null ? 1 : limits.attempts();
    while (true) {
      attemptsLeft--;
      try {
        return appendOnce("/messages", append);
      } catch (LostAnswerException e) {
        if (attemptsLeft == 0 || interrupted()) {
          throw e;
        }
      } catch (ProblemException e) {
        if (attemptsLeft == 0 || e.problem().status() != 504) {
          throw e;
        }
      }
      pause(RETRY_PAUSE);
    }
  }

  /**
   * Appends the entries of whole stream frames, as an export has them, for {@code replog import}.
   * Needs the role {@code operate}, an expected sequence, and a master with streams turned off.
   */
  public Appended importStreamEntries(Append entries) throws ClientException {
    return appendOnce("/messages?import=true", entries);
  }

  /** Starts a producer of messages with {@link Producer.Options#DEFAULT}. */
  public Producer<String, Appended> producer() {
    return producer(Producer.Options.DEFAULT);
  }

  /** Starts a producer of messages. Close it before this client. */
  public Producer<String, Appended> producer(Producer.Options options) {
    return Producer.start(new MessageBatches(this, options), options.bufferBytes());
  }

  /** Returns the stream of a name, without a request. It need not exist yet. */
  public NamedStream stream(String name) {
    return stream(name, Failover.DEFAULT);
  }

  /** Like {@link #stream(String)}, with other nodes or another patience. */
  public NamedStream stream(String name, Failover failover) {
    return new NamedStream(new Retries(this, failover), name);
  }

  /** Passes the streams whose names begin with a prefix to the consumer, in order. */
  public void streams(String prefix, Consumer<ListedStream> each) throws ClientException {
    String path = "/v1/streams?prefix=" + NamedStream.encode(prefix);
    for (String rest = ""; rest != null; ) {
      ListedStream.Page page = get(path + rest, ListedStream.Page::of);
      page.streams().forEach(each);
      rest = page.next() == null ? null : "&after=" + NamedStream.encode(page.next());
    }
  }

  /**
   * Returns the sequence with which the last entries of the log begin; 0 if it shows none.
   *
   * @param count at least 1
   * @param concern as in {@link Read}
   */
  public long startOfLast(long count, @Nullable String concern) throws ClientException {
    String path =
        "/messages?last=" + count + "&limit=1" + (concern == null ? "" : "&concern=" + concern);
    try (RecordStream records = records(path, "application/x-ndjson")) {
      LogRecord first = records.nextLine();
      return first == null ? 0 : first.sequence();
    }
  }

  Appended appendOnce(String path, Append append) throws ClientException {
    HttpRequest.Builder request = request("POST", path, append.json());
    if (append.keyFitsHeader()) {
      request.header("Idempotency-Key", append.key());
    }
    Duration timeout = append.timeout();
    HttpResponse<InputStream> response =
        transport.send(request, timeout == null ? null : timeout.plus(limits.beyondTimeout()));
    int status = response.statusCode();
    if (status != 201 && status != 202) {
      throw transport.errorFrom(response);
    }
    boolean replayed =
        response.headers().firstValue("Idempotent-Replayed").orElse("").equals("true");
    return transport.parse(
        response,
        transport.body(response),
        (json, text) -> Appended.of(json, status == 201, replayed, text));
  }

  /**
   * Reads entries and passes each to the consumer as soon as it arrives. If the connection is lost,
   * the client reconnects and continues after the last received entry.
   *
   * @throws ProblemException with status 409 if that entry was rolled back in the meantime
   */
  public void read(Read wanted, Consumer<LogRecord> each) throws ClientException {
    read(wanted, null, each);
  }

  /**
   * Like {@link #read(Read, Consumer)}, from the first entry whose timestamp is not before a time.
   *
   * @param since applies if the read has neither a sequence nor a cursor; null for no time
   */
  public void read(Read wanted, @Nullable Instant since, Consumer<LogRecord> each)
      throws ClientException {
    Read read = wanted;
    int failures = 0;
    while (read != null) {
      Read before = read;
      try (RecordStream records = records(read.pathAndQuery(since), "application/x-ndjson")) {
        while (read != null) { // another program could send more entries than the limit
          LogRecord record = records.nextLine();
          if (record == null) {
            return;
          }
          each.accept(record);
          read = read.remainingAfter(record);
        }
      } catch (LostAnswerException e) {
        failures = before.equals(read) ? failures + 1 : 1;
        if (failures == limits.attempts() || interrupted()) {
          throw e;
        }
        pause(RETRY_PAUSE);
      }
    }
  }

  /**
   * Copies the unparsed response to a read, one JSON document, while it arrives. Stops if {@code
   * out} reports an error.
   */
  public void copyTo(Read read, PrintWriter out) throws ClientException {
    copyTo(read, null, out);
  }

  /**
   * Like {@link #copyTo(Read, PrintWriter)}, with a time as in {@link #read(Read, Instant,
   * Consumer)}.
   */
  public void copyTo(Read read, @Nullable Instant since, PrintWriter out) throws ClientException {
    HttpResponse<InputStream> response = get(read.pathAndQuery(since), JSON);
    try (Reader body = new InputStreamReader(transport.stream(response), StandardCharsets.UTF_8)) {
      char[] part = new char[COPIED_AT_ONCE];
      for (int n = body.read(part); n >= 0 && !out.checkError(); n = body.read(part)) {
        out.write(part, 0, n);
      }
    } catch (IOException e) {
      throw transport.lostAnswer(e);
    }
  }

  /**
   * Follows the log: passes existing and new entries to the listener until the listener returns
   * false. If the connection is lost after the first successful one, the client reconnects and
   * continues after the last received entry.
   *
   * @param from the first sequence; 0: start at the first entry of the log
   * @param concern {@code local} or {@code majority}; null: the default of the node
   * @throws ProblemException with status 410 if entries that the listener has not received were
   *     trimmed
   */
  public void tail(long from, @Nullable String concern, TailListener listener)
      throws ClientException {
    new LogFollower(this, from, null, concern, listener).run();
  }

  /** Like {@link #tail}, from the first entry whose timestamp is not before a time. */
  public void tailSince(Instant since, @Nullable String concern, TailListener listener)
      throws ClientException {
    new LogFollower(this, 0, since, concern, listener).run();
  }

  /** Returns the state of the cluster as this node knows it. */
  public ClusterView cluster() throws ClientException {
    return get("/cluster", ClusterView::of);
  }

  /** Returns the state of the cluster as another node knows it. This node forwards the request. */
  public ClusterView clusterOf(String other) throws ClientException {
    String node = URLEncoder.encode(other, StandardCharsets.UTF_8);
    return get("/nodes/" + node + "/cluster", ClusterView::of);
  }

  /** Lets the master compare the logs of all nodes. */
  public LogComparison verify() throws ClientException {
    return get("/cluster/verify", LogComparison::of);
  }

  /** Asks the master what would be lost if these nodes failed now and never came back. */
  public AtRisk atRisk(List<String> without) throws ClientException {
    String nodes = URLEncoder.encode(String.join(",", without), StandardCharsets.UTF_8);
    return get("/cluster/at-risk?without=" + nodes, AtRisk::of);
  }

  /** Returns the hash of the entry at a sequence. It covers all entries up to that sequence. */
  public String hashAt(long sequence) throws ClientException {
    return get("/hash/" + sequence, (json, text) -> json.text("hash"));
  }

  /**
   * Trims the log: lets all nodes delete the entries below a sequence, as far as every secondary
   * has stored them.
   *
   * @throws LostAnswerException if the outcome is unknown; the call can be repeated safely
   */
  public Trimmed trim(long before) throws ClientException {
    String json = Json.write(out -> out.writeNumberField("before", before));
    HttpResponse<InputStream> response =
        transport.send(request("POST", "/trim", json), limits.answer());
    if (response.statusCode() != 200) {
      throw transport.errorFrom(response);
    }
    return transport.parse(response, transport.body(response), Trimmed::of);
  }

  /** Returns the secondaries that this node knows. */
  public List<Secondary> secondaries() throws ClientException {
    return get(
        "/secondaries",
        (json, text) -> json.objects("secondaries").stream().map(Secondary::of).toList());
  }

  /**
   * Takes a secondary out of the cluster. The master completes this once a majority of the other
   * nodes has caught up; until then {@link #secondaries} lists the secondary.
   */
  public void removeSecondary(String id) throws ClientException {
    String path = "/secondaries/" + URLEncoder.encode(id, StandardCharsets.UTF_8);
    expect(202, transport.send(transport.request(path, JSON).DELETE(), limits.answer()));
  }

  /** Checks whether the node is ready. This method does not retry. */
  public Health health() throws ClientException {
    HttpResponse<InputStream> response =
        transport.send(transport.request("/health/readiness", JSON), limits.answer());
    int status = response.statusCode();
    if (status != 200 && status != 503) {
      throw transport.errorFrom(response);
    }
    return new Health(status == 200, transport.body(response));
  }

  /**
   * Sets the artificial faults of the node, for experiments. A null value resets that fault to the
   * setting with which the node was started.
   *
   * @throws ProblemException with status 404 if faults are not enabled on the node
   */
  public void setFaults(Faults faults) throws ClientException {
    expect(200, transport.send(request("PUT", "/faults", faults.json()), limits.answer()));
  }

  /** Removes all artificial faults. */
  public void clearFaults() throws ClientException {
    expect(204, transport.send(transport.request("/faults", JSON).DELETE(), limits.answer()));
  }

  /** Returns whether artificial faults are enabled on this node. */
  public boolean faultsEnabled() throws ClientException {
    HttpResponse<InputStream> response =
        transport.send(transport.request("/faults", JSON), limits.answer());
    if (response.statusCode() != 404) {
      expect(200, response);
      return true;
    }
    transport.body(response);
    return false;
  }

  private HttpRequest.Builder request(String method, String path, String json) {
    return transport
        .request(path, JSON)
        .header("Content-Type", JSON)
        .method(method, HttpRequest.BodyPublishers.ofString(json));
  }

  private void expect(int status, HttpResponse<InputStream> response) throws ClientException {
    if (response.statusCode() != status) {
      throw transport.errorFrom(response);
    }
    transport.body(response);
  }

  /**
   * Closes the client. Running calls fail with {@link LostAnswerException}; the node may execute
   * their requests nevertheless.
   */
  @Override
  public synchronized void close() {
    isClosed = true;
    others.values().forEach(ReplogClient::close);
    transport.close();
  }

  /** Returns a client for a node that closes with this one. */
  synchronized ReplogClient shared(URI node) {
    return node.equals(url()) || isClosed ? this : others.computeIfAbsent(node, this::at);
  }

  synchronized boolean isClosed() {
    return isClosed;
  }

  Transport transport() {
    return transport;
  }

  private <T> T get(String path, BiFunction<Json, String, @Nullable T> reader)
      throws ClientException {
    for (int attemptsLeft = limits.attempts(); ; attemptsLeft--) {
      try {
        HttpResponse<InputStream> response = get(path, JSON);
        return transport.parse(response, transport.body(response), reader);
      } catch (LostAnswerException e) {
        if (attemptsLeft == 1 || interrupted()) {
          throw e;
        }
        pause(RETRY_PAUSE);
      }
    }
  }

  private HttpResponse<InputStream> get(String path, String accept) throws ClientException {
    HttpResponse<InputStream> response =
        transport.send(transport.request(path, accept), limits.answer());
    if (response.statusCode() != 200) {
      throw transport.errorFrom(response);
    }
    return response;
  }

  /** Opens a stream of entries as server-sent events. */
  RecordStream events(Read read, @Nullable Instant since) throws ClientException {
    return records(read.pathAndQuery(since), "text/event-stream");
  }

  private RecordStream records(String path, String accept) throws ClientException {
    HttpResponse<InputStream> response = get(path, accept);
    String type = response.headers().firstValue("Content-Type").orElse("");
    if (!type.startsWith(accept)) {
      throw transport.errorFrom(response);
    }
    return new RecordStream(transport, response);
  }

  /** Returns whether the calling thread is interrupted. The client does not retry then. */
  private static boolean interrupted() {
    return Thread.currentThread().isInterrupted();
  }

  static void pause(Duration length) {
    try {
      Thread.sleep(length);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
