package io.replog.client;

import io.replog.client.Retries.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintWriter;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client for the public HTTP API of one node, or with a {@link Failover} of several.
 *
 * <ul>
 *   <li>If a response to a read is lost, the client retries and continues after the last received
 *       entry.
 *   <li>After a lost response, the client sends a message again only if it has an idempotency key,
 *       because only then can the node recognize the repetition.
 *   <li>The client does not follow redirects. A node that is not the master names the master in its
 *       {@link Problem}.
 * </ul>
 *
 * <p>This class is thread-safe.
 */
public final class ReplogClient implements AutoCloseable {

  private final CurrentCredentials credentials;
  private final Membership membership;
  private final Transport transport;
  private final Limits limits;
  private final Map<URI, ReplogClient> others = new ConcurrentHashMap<>();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final NodeOrder nodeOrder = new NodeOrder();
  private final AtomicLong epoch = new AtomicLong();
  private final Set<URI> served = ConcurrentHashMap.newKeySet();
  private final OpenProducers producers = new OpenProducers();
  private final NumberedProducers markedProducers = new NumberedProducers(true);
  private final NumberedProducers lastingProducers = new NumberedProducers(false);
  private final Failover failover;
  private final Retries retries;

  /** For streams and commits, which have a failover also if this client has none. */
  private final Retries patientRetries;

  /** For requests that mean this node and no other. */
  private final Retries ownNode;

  private volatile Spans spans = Spans.NONE;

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
    this(url, limits, credentials, null);
  }

  /**
   * Creates a client whose calls go on over a takeover, and with another node if theirs fails. Only
   * {@link #health} and the calls for faults stay with the node of the URL.
   *
   * @param failover also the default of this client's producers and streams; null for none
   */
  public ReplogClient(
      URI url, Limits limits, Credentials credentials, @Nullable Failover failover) {
    this(url, limits, new CurrentCredentials(() -> credentials), failover, new Membership());
  }

  /** Like the constructor with a supplier and a failover, for one node and the default limits. */
  public ReplogClient(URI url, Supplier<Credentials> credentials) {
    this(url, Limits.DEFAULT, credentials, null);
  }

  /**
   * Creates a client whose token and authorities can change while it runs.
   *
   * @param credentials is called now, and by any thread after a 401 or a failed TLS handshake. If
   *     it throws then, the node counts as unreachable. See {@link Credentials#read}
   * @param failover null for none
   */
  public ReplogClient(
      URI url, Limits limits, Supplier<Credentials> credentials, @Nullable Failover failover) {
    this(url, limits, new CurrentCredentials(credentials), failover, new Membership());
  }

  private ReplogClient(
      URI url,
      Limits limits,
      CurrentCredentials credentials,
      @Nullable Failover failover,
      Membership membership) {
    this.membership = membership;
    this.credentials = credentials;
    this.limits = limits;
    this.transport = new Transport(url, limits, credentials, membership);
    this.failover = failover == null ? Failover.DEFAULT : failover;
    this.retries = new Retries(this, failover);
    this.patientRetries = new Retries(this, this.failover);
    this.ownNode = new Retries(this, null);
  }

  /**
   * Creates a client with a {@link Failover} among the URLs in {@code REPLOG_URL}, by default
   * {@code http://localhost:8080}. It takes its token from {@code REPLOG_TOKEN} or {@code
   * REPLOG_TOKEN_FILE}, and a private authority from {@code REPLOG_TLS_CA_FILE}.
   *
   * @throws IllegalArgumentException if a variable or a file is invalid
   * @throws java.io.UncheckedIOException if a file is unreadable
   */
  public static ReplogClient fromEnvironment() {
    return new ClientVariables(System.getenv()).client();
  }

  /** Returns the URL of the node. */
  public URI url() {
    return transport.url();
  }

  /** Returns the URL of the node that gets the next call, which a {@link Failover} can change. */
  public URI currentUrl() {
    return retries.currentUrl();
  }

  /**
   * Creates a client for another node of the cluster, with the same limits and credentials. Leaves
   * out the token if this client uses TLS and the other URL does not: a program that listens there
   * could read the token.
   */
  public ReplogClient at(URI other) {
    return at(other, new Membership());
  }

  private ReplogClient at(URI other, Membership shared) {
    boolean inPlainText = isHttps(url()) && !isHttps(other);
    var client =
        new ReplogClient(
            other,
            limits,
            credentials.restricted(all -> inPlainText ? new Credentials(null, all.tls()) : all),
            null,
            shared);
    client.spans = spans;
    return client;
  }

  /**
   * Like {@link #at}, for a URL at which the master reaches no node. An operator can register any
   * URL, so the client has only {@linkplain Credentials#forUnproven these credentials}.
   */
  public ReplogClient atUnproven(URI other) {
    return new ReplogClient(
        other,
        limits,
        credentials.restricted(all -> all.forUnproven(other)),
        null,
        new Membership());
  }

  static boolean isHttps(URI url) {
    return "https".equalsIgnoreCase(url.getScheme());
  }

  /**
   * Appends messages. Returns when the write concern is met or the timeout of the append has
   * passed.
   *
   * <p>A master forgets keys, but an append may wait for its copies for hours. So the client first
   * sends an append that has a key with a timeout of 2 s, to learn its sequence and epoch. Then it
   * waits by that position. <b>Once a node has named the sequence, the client stores the append
   * once, however long it waits.</b> Producers and the commands do the same.
   *
   * <ul>
   *   <li>If the node stays silent, the client asks its URLs for the active master every 5 s, and
   *       leaves the node once another master leads. With a token for a prefix, that needs the URLs
   *       of several nodes. At a paused single master, the client goes on waiting. Only a producer
   *       gives up, once no URL has answered for its patience plus 30 s.
   *   <li>If a proxy ends the request, or the request has been open for 90 s at a healthy master,
   *       the client sends it again. The 90 s do not apply to a waiting {@code certified} append.
   *   <li>If a new master has rolled the entry back, the client appends anew, with your expected
   *       sequence.
   *   <li>If a restore has removed the committed entry, the call fails, and {@link
   *       HoleCheck#isHole} is true.
   *   <li>If no read can show the entry, for example after a trim, the client takes it as stored if
   *       it has seen it committed. Otherwise the outcome is unknown.
   *   <li>If no node has named a sequence, the client repeats the append only within the patience,
   *       counted from the start of the first unanswered attempt.
   * </ul>
   *
   * <p>If a failure's {@link ClientException#isKeyUnreliable} is true, look for the entry before
   * you repeat the append. An append without a key is one request, which stays at its node even if
   * that node is frozen.
   *
   * @throws LostAnswerException if the outcome is unknown: the messages may or may not be in the
   *     log
   */
  public Appended append(Append append) throws ClientException {
    return append(append, failure -> {});
  }

  /** Like {@link #append(Append)}, and reports each failed attempt on the calling thread. */
  public Appended append(Append append, Consumer<ClientException> onFailedAttempt)
      throws ClientException {
    return append(append, onFailedAttempt, waiting -> {});
  }

  /**
   * Like {@link #append(Append, Consumer)}, and reports the entry of an append that goes on waiting
   * for its copies. That needs a key, and no timeout or one above 5 s.
   */
  public Appended append(
      Append append, Consumer<ClientException> onFailedAttempt, Consumer<Appended> onWaiting)
      throws ClientException {
    return spans.call(
        "append_message",
        null,
        traceparent -> append(append, traceparent, onFailedAttempt, onWaiting));
  }

  private Appended append(
      Append append,
      @Nullable String traceparent,
      Consumer<ClientException> onFailedAttempt,
      Consumer<Appended> onWaiting)
      throws ClientException {
    if (append.key() != null) {
      return new KeyedAppend(this, retries, append, onFailedAttempt, onWaiting)
          .tracedAs(traceparent)
          .run((node, isInDoubt) -> {});
    }
    return retries.send(
        Kind.SINGLE_WRITE,
        node -> {
          try {
            return appendOnce(node, append, traceparent, append.timeout());
          } catch (ClientException e) {
            onFailedAttempt.accept(e);
            throw e;
          }
        });
  }

  /**
   * Appends the entries of whole stream frames, as an export has them, for {@code replog import}.
   * Needs the role {@code operate}, an expected sequence, and a master with streams turned off.
   */
  public Appended importStreamEntries(Append entries) throws ClientException {
    return retries.send(
        Kind.SINGLE_WRITE,
        node ->
            appendOnce(
                node,
                LongImport.isNeededFor(entries)
                    ? LongImport.request(entries)
                    : Request.ofJson("POST", "/messages?import=true", entries.json()),
                entries,
                entries.timeout()));
  }

  /**
   * Appends messages with an idempotency key each, for {@code replog import}. The call repeats the
   * request after a lost response, which gets 412 if the log has some of the messages by then.
   *
   * @param messages needs an expected sequence, and has no key
   * @param keys one for each message; null for a message without a key
   */
  public Appended importMessages(Append messages, List<@Nullable String> keys)
      throws ClientException {
    if (messages.expectedSequence() == null) {
      throw new IllegalArgumentException("an import needs an expected sequence");
    }
    String json = messages.json(keys);
    return retries.send(
        Kind.REPEATABLE_WRITE,
        node ->
            appendOnce(
                node, Request.ofJson("POST", "/messages", json), messages, messages.timeout()));
  }

  /** Starts a producer of messages with {@link Producer.Options#DEFAULT}. */
  public Producer<String, Appended> producer() {
    return producer(Producer.Options.DEFAULT);
  }

  /** Starts a producer of messages. */
  public Producer<String, Appended> producer(Producer.Options options) {
    return Producer.start(
        this,
        new MessageBatches(this, patient(options.failover()), options),
        options.bufferBytes());
  }

  /** Returns the stream of a name, without a request. It need not exist yet. */
  public NamedStream stream(String name) {
    return stream(name, Failover.DEFAULT);
  }

  /** Like {@link #stream(String)}, with other nodes or another patience. */
  public NamedStream stream(String name, Failover failover) {
    return new NamedStream(patient(failover), name);
  }

  /**
   * Like {@link #stream(String, Failover)}, but once a node has answered, calls wait for the
   * cluster without a time limit.
   *
   * <p>The listener also learns of each new cause of an outage. The first batch of a producer is an
   * exception: once an attempt has perhaps stored it, the producer repeats it only for the
   * patience.
   */
  public NamedStream stream(String name, Failover failover, OutageListener outages) {
    return new NamedStream(patient(failover).waiting(outages), name);
  }

  /**
   * Shares the streams whose names begin with a prefix, also future ones, with all other workers of
   * this reader. The handler gets one page at a time, in order within each stream. After an expired
   * lease or a takeover, a page in progress can run again, even at the same time. The call ends
   * when the handler says so or throws anything but a {@link Wait}, and fails when its patience
   * ends, after an interrupt, and after {@link #close}. A {@link #worker} goes on instead, and can
   * be drained.
   *
   * <p>This worker has three switches of {@link Worker.Options} off: {@code growingPauses}, {@code
   * goesOn} and {@code waitsForCluster}.
   *
   * @throws ProblemException with status 409 or 507 if the master has no room for a position
   */
  public void work(String reader, String prefix, Claim.Options options, Claim.Handler handler)
      throws ClientException {
    worker(reader, prefix, new Worker.Options(options, null, false, false, false), handler).run();
  }

  /** Returns a worker that shares streams like {@link #work}, once {@link Worker#run} is called. */
  public Worker worker(
      String reader, String prefix, Worker.Options options, Claim.Handler handler) {
    return new Worker(patient(options.claims().failover()), reader, prefix, options, handler);
  }

  /** Returns the calls that show and repair the pools of workers. */
  public Pools pools() {
    return new Pools(retries);
  }

  /** Like {@link #pools()}, with other nodes or another patience. */
  public Pools pools(Failover failover) {
    return new Pools(patient(failover));
  }

  /**
   * Stores up to 100 writes to several streams: all of them or none, and once.
   *
   * @return for each write, an offset that is safe as its stream's next {@code at}. That is the
   *     stream's end; but if an earlier attempt has stored the commit, a write with {@code at} gets
   *     that offset again. A position gets its own offset, and a stream that is gone {@link
   *     NamedStream#BEGINNING}
   * @throws CommitRefusedException if a write has failed
   */
  public List<String> commit(List<Write> writes) throws ClientException {
    return Commit.run(patient(Failover.DEFAULT), writes, null);
  }

  /**
   * Like {@link #commit(List)}, but stores nothing if the stream of the first append has had the
   * {@linkplain NamedStream.AppendOptions#key key}.
   *
   * @throws IllegalArgumentException if no write is an append
   */
  public List<String> commit(List<Write> writes, String key) throws ClientException {
    return Commit.run(patient(Failover.DEFAULT), writes, Objects.requireNonNull(key, "key"));
  }

  /** Passes the streams whose names begin with a prefix to the consumer, in order. */
  public void streams(String prefix, Consumer<ListedStream> each) throws ClientException {
    streamsWithLosses(prefix, listed -> each.accept(listed.stream()));
  }

  /** Like {@link #streams}, and tells what retention has taken from each. */
  public void streamsWithLosses(String prefix, Consumer<ListedStream.WithLosses> each)
      throws ClientException {
    ListedStream.Search all =
        stream -> {
          each.accept(stream);
          return false;
        };
    spans.run("list_streams", null, () -> ListedStream.find(retries, prefix, "", all));
  }

  /** Like {@link #streamsWithLosses}, up to the first stream that is wanted; null if none is. */
  public ListedStream.@Nullable WithLosses findStream(String prefix, ListedStream.Search search)
      throws ClientException {
    return spans
        .call(
            "list_streams",
            null,
            _ -> Optional.ofNullable(ListedStream.find(retries, prefix, "&limit=1000", search)))
        .orElse(null);
  }

  /**
   * Passes the streams under a prefix to the listener, and then their changes, until the listener
   * returns false. Changes that arrive together may give one call. Once a node has answered, the
   * watch waits out any outage, and then reports what it has missed. It fails after an interrupt
   * and after {@link #close}. It renews no TTL.
   *
   * <p>The watch connects again when its response ends, or stays silent for 30 s. It compares the
   * new list with what the listener knows, and reports only the differences. A stream that was
   * deleted and created again gives {@link StreamChange.Deleted} and then {@link
   * StreamChange.Updated}. This form of the call logs an outage.
   *
   * @param prefix empty, or ends with a slash
   */
  public void watch(String prefix, Predicate<StreamChange> listener) throws ClientException {
    watch(prefix, Failover.DEFAULT, new OutageListener() {}, listener);
  }

  /** Like {@link #watch(String, Predicate)}, with other nodes and a listener for outages. */
  public void watch(
      String prefix, Failover failover, OutageListener outages, Predicate<StreamChange> listener)
      throws ClientException {
    new StreamWatch(patient(failover).waiting(outages), prefix, listener).run();
  }

  /**
   * Passes the appends and deletions of the streams under some prefixes to a listener, in the log's
   * order, until it returns false. The listener gets each page with changes, the first page that is
   * up to date, and an empty page whose cursor has moved. Once a node has answered, the call waits
   * out any outage. An interrupt or {@link #close} ends it with an exception.
   *
   * @param prefixes 1 to 16. Each ends with a slash, or is empty for all streams
   * @throws ProblemException with status 410 if the feed cannot go on at its cursor. If appends are
   *     lost for good, the fact {@code skipCursor} lies behind them. With status 501 if the nodes
   *     are older than 0.14.0
   */
  public void feed(List<String> prefixes, FeedOptions options, Predicate<FeedPage> listener)
      throws ClientException {
    new Feed(patient(options.failover()).waiting(options.outages()), prefixes, options)
        .run(listener);
  }

  /** Like {@link #feed(List, FeedOptions, Predicate)}, for one prefix. */
  public void feed(String prefix, FeedOptions options, Predicate<FeedPage> listener)
      throws ClientException {
    feed(List.of(prefix), options, listener);
  }

  /**
   * Returns the sequence with which the last entries of the log begin; 0 if it shows none.
   *
   * @param count at least 1
   * @param concern as in {@link Read}
   */
  public long startOfLast(long count, @Nullable String concern) throws ClientException {
    return log().startOfLast(count, concern);
  }

  /**
   * @param timeout after which the response is due; null to wait for it without limit
   */
  Appended appendOnce(
      Transport node, Append append, @Nullable String traceparent, @Nullable Duration timeout)
      throws ClientException {
    Request request =
        Request.ofJson("POST", "/messages", append.json())
            .header(Spans.TRACEPARENT, Objects.toString(traceparent, ""));
    return appendOnce(node, request, append, timeout);
  }

  private Appended appendOnce(
      Transport node, Request request, Append append, @Nullable Duration timeout)
      throws ClientException {
    if (append.keyFitsHeader()) {
      request.header("Idempotency-Key", Objects.requireNonNull(append.key()));
    }
    Response response =
        node.send(request, timeout == null ? null : timeout.plus(limits.beyondTimeout()));
    int status = response.status();
    if (status != 201 && status != 202) {
      throw node.errorFrom(response);
    }
    boolean replayed = response.header("Idempotent-Replayed").equals("true");
    return node.parse(
        response,
        node.body(response),
        (json, text) -> Appended.of(json, status == 201, replayed, text));
  }

  /**
   * Returns the reads of this client, which show only messages without {@link
   * LogReader#showEntries}.
   */
  public LogReader log() {
    return new LogReader(this, retries, ReadFilter.MESSAGES);
  }

  /**
   * Reads messages and passes each to the consumer as soon as it arrives. If the connection is
   * lost, the client reconnects and continues after the last received entry.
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
    log().read(wanted, since, each);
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
    log().copyTo(read, since, out);
  }

  /**
   * Follows the log: passes existing and new messages to the listener until the listener returns
   * false. If the connection is lost after the first successful one, the client reconnects and
   * continues after the last received entry.
   *
   * <p>A tail that has connected once tries without a time limit.
   *
   * @param from the first sequence; 0: start at the first entry of the log
   * @param concern {@code local} or {@code majority}; null: the default of the node
   * @throws ProblemException with status 410 if messages that the listener has not received were
   *     trimmed
   */
  public void tail(long from, @Nullable String concern, TailListener listener)
      throws ClientException {
    log().tail(from, concern, listener);
  }

  /** Like {@link #tail}, from the first entry whose timestamp is not before a time. */
  public void tailSince(Instant since, @Nullable String concern, TailListener listener)
      throws ClientException {
    log().tailSince(since, concern, listener);
  }

  /** Returns the state of the cluster as this node knows it. */
  public ClusterView cluster() throws ClientException {
    return get("/cluster", ClusterView::of);
  }

  /**
   * Returns the state of the cluster as the node with this id knows it. Any node can take the
   * request, so the URL may be a load balancer's.
   */
  public ClusterView clusterOf(String other) throws ClientException {
    String path = "/nodes/" + URLEncoder.encode(other, StandardCharsets.UTF_8) + "/cluster";
    return get(path, ClusterView::of);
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
    return retries.send(Kind.READ, node -> hashAt(node, sequence));
  }

  static String hashAt(Transport node, long sequence) throws ClientException {
    return node.get("/hash/" + sequence, (json, text) -> json.text("hash"));
  }

  /**
   * Trims the log: lets all nodes delete the entries below a sequence, as far as the secondaries
   * have stored them. A secondary that the master has left behind does not count.
   *
   * @throws LostAnswerException if the outcome is unknown; the call can be repeated safely
   */
  public Trimmed trim(long before) throws ClientException {
    String json = Json.write(out -> out.writeNumberProperty("before", before));
    return retries.send(
        Kind.REPEATABLE_WRITE,
        node -> {
          // the master waits for steps of compaction, and then for the archive
          Duration timeout = limits.answer().plus(limits.beyondTimeout());
          Response response = node.send(Request.ofJson("POST", "/trim", json), timeout);
          if (response.status() != 200) {
            throw node.errorFrom(response);
          }
          return node.parse(response, node.body(response), Trimmed::of);
        });
  }

  /**
   * Begins to erase all stream data that is dead now, and returns the sequence that {@link
   * ErasureStatus#erasedBefore} has to reach.
   *
   * @param giveUpHistory whether the archive may lose its earlier restore points
   * @throws ProblemException with status 409 without compaction, or for an archive without that
   *     consent
   */
  public long erase(boolean giveUpHistory) throws ClientException {
    String json = Json.write(out -> out.writeBooleanProperty("giveUpHistory", giveUpHistory));
    return retries.<Long>send(
        Kind.REPEATABLE_WRITE,
        node -> {
          Response response = node.expect(202, Request.ofJson("POST", "/erase", json));
          return node.parse(
              response, node.body(response), (answer, text) -> answer.number("sequence"));
        });
  }

  public ErasureStatus erasure() throws ClientException {
    return get("/erase", ErasureStatus::of);
  }

  /** Returns what a node tells about its kept files; null if its log is not compacted. */
  public @Nullable KeptFiles keptFiles() throws ClientException {
    try {
      return get("/kept", (json, text) -> KeptFiles.of(json));
    } catch (ProblemException e) {
      if (e.problem().status() == 404) {
        return null;
      }
      throw e;
    }
  }

  /** Downloads a kept file or a catalog. The caller checks the bytes against the name. */
  public byte[] keptFile(String name, int maxBytes) throws ClientException {
    String path = "/kept/" + URLEncoder.encode(name, StandardCharsets.UTF_8);
    return retries.send(
        Kind.READ,
        node -> {
          try (InputStream body = node.stream(node.get(path, "application/vnd.replog.kept"))) {
            return body.readNBytes(maxBytes);
          } catch (IOException e) {
            throw node.lostAnswer(e);
          }
        });
  }

  /**
   * Gives up a kept file that is lost everywhere, so that compaction and new secondaries go on.
   *
   * @throws ProblemException with status 409 if a node or the archive has the file
   */
  public void giveUpFile(String name) throws ClientException {
    String path = "/kept/" + URLEncoder.encode(name, StandardCharsets.UTF_8);
    retries.send(
        Kind.REPEATABLE_WRITE, node -> node.body(node.expect(204, Request.of("DELETE", path))));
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
    retries.send(
        Kind.SINGLE_WRITE, node -> node.body(node.expect(202, Request.of("DELETE", path))));
  }

  /** Checks whether the node is ready. This method does not retry. */
  public Health health() throws ClientException {
    Response response = transport.send(Request.of("GET", Transport.READINESS), limits.answer());
    int status = response.status();
    if (status != 200 && status != 503) {
      throw transport.errorFrom(response);
    }
    onServed(url());
    return new Health(status == 200, transport.body(response));
  }

  /**
   * Sets the artificial faults of the node, for experiments. A null value resets that fault to the
   * setting with which the node was started.
   *
   * @throws ProblemException with status 404 if faults are not enabled on the node
   */
  public void setFaults(Faults faults) throws ClientException {
    ownNode.send(
        Kind.SINGLE_WRITE,
        node -> node.body(node.expect(200, Request.ofJson("PUT", "/faults", faults.json()))));
  }

  /** Removes all artificial faults. */
  public void clearFaults() throws ClientException {
    ownNode.send(
        Kind.SINGLE_WRITE, node -> node.body(node.expect(204, Request.of("DELETE", "/faults"))));
  }

  /** Returns whether artificial faults are enabled on this node. */
  public boolean faultsEnabled() throws ClientException {
    return ownNode.send(
        Kind.READ,
        node -> {
          Response response = node.send(Request.of("GET", "/faults"), limits.answer());
          if (response.status() != 200 && response.status() != 404) {
            throw node.errorFrom(response);
          }
          node.body(response);
          return response.status() == 200;
        });
  }

  /**
   * Flushes the producers for at most one patience in all, and closes the client. An interrupt ends
   * that wait, and in a producer's callback there is none. Running calls then fail with {@link
   * LostAnswerException}; the node may execute their requests nevertheless. Later calls fail with
   * it too, but send nothing.
   *
   * @throws IllegalStateException if items of a producer remain unconfirmed, or if it has a failure
   *     that no call has thrown. That failure is the cause
   */
  @Override
  public void close() {
    producers.close(failover.patience(), this::closeConnections);
  }

  private synchronized void closeConnections() {
    closed.countDown();
    others.values().forEach(ReplogClient::close);
    transport.close();
  }

  Spans spans() {
    return spans;
  }

  void setSpans(Spans other) {
    spans = other;
  }

  OpenProducers producers() {
    return producers;
  }

  NumberedProducers numberedProducers(boolean isMarked) {
    return isMarked ? markedProducers : lastingProducers;
  }

  /** Returns the transport to a node, which closes with this client. */
  Transport transport(URI node) {
    ReplogClient known = node.equals(url()) ? this : others.get(node);
    return known == null ? newTransport(node) : known.transport;
  }

  private synchronized Transport newTransport(URI node) {
    return closed.getCount() == 0
        ? transport
        : others.computeIfAbsent(node, url -> at(url, membership)).transport;
  }

  /** Returns the highest epoch that this client's appends have met; 0 for none. */
  long epoch() {
    return epoch.get();
  }

  void onEpoch(long seen) {
    epoch.accumulateAndGet(seen, Math::max);
  }

  void onServed(URI node) {
    served.add(node);
  }

  /** Returns whether one of these URLs is known to be right, so that it is worth waiting for. */
  boolean wasServedByAny(List<URI> nodes) {
    return nodes.stream().anyMatch(served::contains);
  }

  NodeOrder nodeOrder() {
    return nodeOrder;
  }

  Limits limits() {
    return limits;
  }

  /** Returns false if an interrupt or {@link #close} has ended the pause. */
  boolean pause(Duration length) {
    try {
      return !closed.await(length.toNanos(), TimeUnit.NANOSECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** The default stands for the failover of this client. */
  private Retries patient(Failover wanted) {
    return wanted.equals(Failover.DEFAULT) ? patientRetries : new Retries(this, wanted);
  }

  private <T> T get(String path, BiFunction<Json, String, @Nullable T> reader)
      throws ClientException {
    return retries.send(Kind.READ, node -> node.get(path, reader));
  }
}
