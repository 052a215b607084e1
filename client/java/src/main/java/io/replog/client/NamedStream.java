package io.replog.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.client.Retries.Kind;
import io.replog.text.ProducerIds;
import java.io.EOFException;
import java.io.IOException;
import java.net.SocketTimeoutException;
import java.net.URLEncoder;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * One stream of a cluster. Its calls go on over a takeover, as their {@link Failover} says. They
 * repeat a write after a lost answer only if that cannot double it. This class is thread-safe.
 */
public final class NamedStream {
  /** The offset before the first append. */
  public static final String BEGINNING = "-1";

  /** The offset after the last append, at the time of the read. */
  public static final String NOW = "now";

  private static final String NEXT_OFFSET = "Stream-Next-Offset";
  private static final String CLOSED = "Stream-Closed";
  private static final String TYPE = "Content-Type";
  private static final byte[] NO_BODY = {};
  private static final int MAX_PRODUCER_ID_BYTES = 200;

  /** Longer than a long poll by default, and than a node waits for its archive or a majority. */
  static final Duration TIMEOUT = Duration.ofSeconds(50);

  /** A page has at least one append. */
  static final int MAX_PAGE_BYTES = 16 << 20;

  private final Retries retries;
  private final boolean isTraced;
  private final String plainName;
  private final String name;
  private final String path;

  /** The type of a stream, and where it ends. */
  public record Metadata(String contentType, String endOffset, boolean closed) {}

  /**
   * How much of its end a stream keeps. Null is no limit, and the strictest cap counts.
   *
   * @param bytes the stream keeps just enough appends to reach this size
   * @param age rounded up to seconds
   */
  public record Caps(@Nullable Long appends, @Nullable Long bytes, @Nullable Duration age) {
    public static final Caps NONE = new Caps(null, null, null);

    /** Converts the values of a response. */
    static Caps of(@Nullable Long appends, @Nullable Long bytes, @Nullable Long ageSeconds) {
      return new Caps(appends, bytes, ageSeconds == null ? null : Duration.ofSeconds(ageSeconds));
    }

    public Caps withAppends(long max) {
      return new Caps(max, bytes, age);
    }

    public Caps withBytes(long max) {
      return new Caps(appends, max, age);
    }

    public Caps withAge(Duration max) {
      return new Caps(appends, bytes, max);
    }
  }

  /**
   * The settings of a stream that an append or a commit creates.
   *
   * @param ttl the stream is deleted when nobody has used it for this long; null for never. Above
   *     0, and rounded up to seconds
   */
  public record Settings(@Nullable Duration ttl, Caps caps) {
    public static final Settings NONE = new Settings(null, Caps.NONE);

    public Settings {
      checkTtl(ttl);
      Objects.requireNonNull(caps, "caps");
      if ((caps.appends() != null && caps.appends() < 1)
          || (caps.bytes() != null && caps.bytes() < 1)
          || (caps.age() != null && !caps.age().isPositive())) {
        throw new IllegalArgumentException("each cap must be above 0: " + caps);
      }
    }

    public Settings withTtl(@Nullable Duration other) {
      return new Settings(other, caps);
    }

    public Settings withCaps(Caps other) {
      return new Settings(ttl, other);
    }

    /** Writes the members of {@code create}. */
    void write(JsonGenerator out) {
      writeNumber(out, "ttl", seconds(ttl));
      writeNumber(out, "maxAppends", Objects.toString(caps.appends(), ""));
      writeNumber(out, "maxBytes", Objects.toString(caps.bytes(), ""));
      writeNumber(out, "maxAge", seconds(caps.age()));
    }

    private static void writeNumber(JsonGenerator out, String member, String number) {
      if (!number.isEmpty()) {
        out.writeName(member).writeNumber(number);
      }
    }
  }

  /**
   * The options of {@link #appendWith}.
   *
   * @param key the stream stores nothing if it has had this key, also from Python or TypeScript. It
   *     remembers its latest 1000 keys and producers. At most 200 bytes in percent-encoding
   * @param create whether the append creates the stream if it does not exist. A refused append
   *     creates nothing
   * @param at the offset at which the stream must end
   * @param settings those of a stream that the append creates. An existing one may have others
   */
  public record AppendOptions(
      @Nullable String key, boolean create, @Nullable String at, Settings settings) {
    public static final AppendOptions NONE = new AppendOptions(null, false, null);

    public AppendOptions {
      if (key != null) {
        var _ = producerOf(key);
      }
      if (at != null) {
        checkOffset(at);
      }
      Objects.requireNonNull(settings, "settings");
    }

    /** Creates options with which a new stream has no TTL and no caps. */
    public AppendOptions(@Nullable String key, boolean create, @Nullable String at) {
      this(key, create, at, Settings.NONE);
    }

    public AppendOptions withKey(String other) {
      return new AppendOptions(Objects.requireNonNull(other, "key"), create, at, settings);
    }

    public AppendOptions withCreate(boolean other) {
      return new AppendOptions(key, other, at, settings);
    }

    /** Returns options that create an absent stream with these settings. */
    public AppendOptions withCreate(Settings other) {
      return new AppendOptions(key, true, at, other);
    }

    public AppendOptions withAt(String offset) {
      return new AppendOptions(key, create, Objects.requireNonNull(offset, "offset"), settings);
    }
  }

  /** A response, with its whole body. */
  private record Answer(StreamPage page, String cursor, String receipt) {}

  /** The response to a successful write, which is the same for a plain and a shared request. */
  record Written(int status, String offset) {
    /** Returns whether the stream has had the numbers of a producer's append. */
    boolean isDuplicate() {
      return status == 204;
    }
  }

  /**
   * A producer's stored append.
   *
   * @param offset at or after the append's end
   * @param receipt empty if the node has sent none
   */
  record Stored(String offset, String receipt) {}

  NamedStream(Retries retries, String name) {
    this(retries, name, true);
  }

  private NamedStream(Retries retries, String name, boolean isTraced) {
    this.retries = retries;
    this.isTraced = isTraced;
    this.plainName = name;
    this.name = encodeName(name);
    this.path = "/v1/stream/" + this.name;
  }

  /** Creates the stream, unless it exists with the same settings. */
  public void create(String contentType) throws ClientException {
    create(contentType, null, false);
  }

  /**
   * Like {@link #create(String)}.
   *
   * @param ttl the stream is deleted when nobody has used it for this long, above 0; null for never
   * @param agesWithLog whether retention may remove the oldest appends of the stream
   */
  public void create(String contentType, @Nullable Duration ttl, boolean agesWithLog)
      throws ClientException {
    create(contentType, ttl, agesWithLog, Caps.NONE);
  }

  /**
   * Creates a stream that forgets its oldest appends.
   *
   * @throws ProblemException with status 409 unless the cluster has compaction on
   */
  public void create(String contentType, Caps caps) throws ClientException {
    create(contentType, null, false, caps);
  }

  /** Combines {@link #create(String, Duration, boolean)} and {@link #create(String, Caps)}. */
  public void create(String contentType, @Nullable Duration ttl, boolean agesWithLog, Caps caps)
      throws ClientException {
    run(
        "create",
        () -> {
          if (!put(contentType, new Settings(ttl, caps), agesWithLog)) {
            throw withoutCaps();
          }
        });
  }

  /** Creates the stream, and returns whether it has got its caps. */
  boolean put(String contentType, Settings settings, boolean agesWithLog) throws ClientException {
    Caps caps = settings.caps();
    Map<String, String> echoed =
        Map.of(
            "Replog-Max-Appends",
            Objects.toString(caps.appends(), ""),
            "Replog-Max-Bytes",
            Objects.toString(caps.bytes(), ""),
            "Replog-Max-Age",
            seconds(caps.age()));
    List<String> headers =
        new ArrayList<>(
            List.of(
                TYPE,
                contentType,
                "Stream-TTL",
                seconds(settings.ttl()),
                "Replog-Retention",
                agesWithLog ? "log" : ""));
    echoed.forEach((header, value) -> headers.addAll(List.of(header, value)));
    return retries.send(
        Kind.REPEATABLE_WRITE,
        node -> {
          Response head = request(node, "PUT", path, NO_BODY, headers.toArray(String[]::new));
          answer(node, head);
          return echoed.entrySet().stream()
              .allMatch(cap -> head.header(cap.getKey()).equals(cap.getValue()));
        });
  }

  static ProblemException withoutCaps() {
    String why = "a proxy has removed their headers; delete the stream";
    return new ProblemException(
        new Problem(409, "conflict", "The stream exists without its caps", why, Map.of()));
  }

  /** Like {@link #fork(String, String, Duration)}, with all data and this stream's lifetime. */
  public NamedStream fork(String forkName) throws ClientException {
    return fork(forkName, NOW, null);
  }

  /**
   * Creates a stream that begins with this stream's data, unless that fork exists already. The fork
   * has this stream's type and caps.
   *
   * @param at the offset after the last append that the fork takes, or {@link #NOW}
   * @param ttl above 0, or null for this stream's lifetime
   * @throws ProblemException with status 409 if the name is taken, or the appends there are gone
   */
  public NamedStream fork(String forkName, String at, @Nullable Duration ttl)
      throws ClientException {
    checkTtl(ttl);
    NamedStream fork = new NamedStream(retries, forkName);
    String offset = checkOffset(at).equals(NOW) ? "" : at;
    String[] headers = {
      "Stream-Forked-From", path, "Stream-Fork-Offset", offset, "Stream-TTL", seconds(ttl)
    };
    fork.run("fork", () -> fork.send(Kind.REPEATABLE_WRITE, "PUT", fork.path, NO_BODY, headers));
    return fork;
  }

  /**
   * Changes when the stream expires; {@link Lifetime#UNLIMITED} keeps it. After a lost response,
   * the call looks the lifetime up, and fails with an unknown outcome unless it is the wanted one.
   *
   * <p>The call never repeats such a request, because that could undo somebody's later change.
   */
  public void setLifetime(Lifetime lifetime) throws ClientException {
    run("set_lifetime", () -> new LifetimeChange(untraced(), lifetime, "").run(retries));
  }

  /**
   * Like {@link #setLifetime}, if the stream ends at an offset.
   *
   * @throws ProblemException with status 412 if it ends elsewhere
   */
  public void setLifetimeAt(String offset, Lifetime lifetime) throws ClientException {
    run(
        "set_lifetime",
        () -> new LifetimeChange(untraced(), lifetime, checkOffset(offset)).run(retries));
  }

  /**
   * Makes the stream forget everything before an offset. Its forks keep their data.
   *
   * @throws ProblemException with status 400 for a wrong offset; 409 unless compaction is on
   */
  public void cut(String offset) throws ClientException {
    byte[] body = offset.getBytes(UTF_8);
    run(
        "cut",
        () -> send(Kind.REPEATABLE_WRITE, "PUT", "/v1/starts/" + name, body, TYPE, "text/plain"));
  }

  public Metadata metadata() throws ClientException {
    // unlike HEAD, this request gets errors with their cause
    StreamPage end =
        call("metadata", _ -> send(Kind.READ, "GET", path + "?offset=now", NO_BODY).page);
    return new Metadata(end.contentType(), end.nextOffset(), end.closed());
  }

  /** Like {@link #metadata}, with the lifetime and the caps. It does not renew a TTL. */
  public StreamInfo info() throws ClientException {
    return call("info", _ -> retries.send(Kind.READ, node -> StreamInfo.of(this, node)));
  }

  /** Returns the reads that page backwards or forwards, and tell the offset of each append. */
  public StreamHistory history() {
    return new StreamHistory(retries, this);
  }

  /**
   * Appends a body as it is, once, and returns an offset at or after its end. The client numbers
   * its appends, so the stream recognizes a request that is repeated after a lost response.
   *
   * @throws StreamClosedException if the stream is closed
   */
  public String append(String contentType, byte[] data) throws ClientException {
    return appendWith(AppendOptions.NONE, contentType, data);
  }

  /**
   * Like {@link #append}, if the stream ends at an offset.
   *
   * @throws ProblemException with status 412 if it ends elsewhere
   * @throws IllegalArgumentException if the offset is empty
   */
  public String appendAt(String offset, String contentType, byte[] data) throws ClientException {
    return appendWith(AppendOptions.NONE.withAt(offset), contentType, data);
  }

  /**
   * Like {@link #append}.
   *
   * @return with the option {@code at}, an offset that is safe as the next {@code at}: the one
   *     after the data, or else {@code at} itself. {@link #BEGINNING} if the stream was deleted
   *     before a lost response was repeated
   */
  public String appendWith(AppendOptions options, String contentType, byte[] data)
      throws ClientException {
    return call(
        "append",
        traceparent ->
            new StreamAppend(retries, this, options, contentType, data, traceparent).run());
  }

  /**
   * Starts a producer. Its items are bytes, or for a JSON stream one value each. The result of an
   * item is the offset after its batch.
   *
   * <p>If the stream has lost the producer's confirmed appends through a deletion, an expiry or a
   * restore, the producer fails with 404 or 410, and appends nothing more. It goes on if a cap, a
   * cut or retention has taken them.
   *
   * <p>The master can forget an idle producer, which then goes on. That needs a patience of at most
   * five minutes, and a stream without an {@link OutageListener}. A forgotten producer fails with
   * an unknown outcome only if the response to its next batch is lost, and the stream has grown
   * since its last batch.
   */
  public Producer<byte[], String> producer(String contentType) {
    return producer(contentType, Producer.Options.DEFAULT.bufferBytes());
  }

  /** Like {@link #producer(String)}, with another size of the buffer. */
  public Producer<byte[], String> producer(String contentType, long bufferBytes) {
    return Producer.start(
        retries.client(), new StreamBatches(untraced(), contentType), bufferBytes);
  }

  /** Ends the stream for good, and returns its last offset. Its data stays readable. */
  public String closeStream() throws ClientException {
    return call(
        "close_stream",
        _ -> send(Kind.REPEATABLE_WRITE, "POST", path, NO_BODY, CLOSED, "true").page.nextOffset());
  }

  public void delete() throws ClientException {
    run("delete", () -> send(Kind.SINGLE_WRITE, "DELETE", path, NO_BODY));
  }

  /** Passes the data after an offset to the consumer, and returns the offset of the end. */
  public String read(String offset, Consumer<StreamPage> each) throws ClientException {
    return readFrom("offset=" + encode(offset), each);
  }

  /**
   * Returns the page after an offset, which is empty at the end.
   *
   * @throws ProblemException with status 410 if the append there is gone
   */
  public StreamPage pageAt(String offset) throws ClientException {
    return call("read", _ -> page("offset=" + encode(offset), null).page);
  }

  /** Like {@link #read}, from the last appends on. The batch of a producer is one append. */
  public String readLast(long appends, Consumer<StreamPage> each) throws ClientException {
    return readFrom("last=" + appends, each);
  }

  /**
   * Like {@link #read}, from the first append of a time or later. It may pass older appends too: a
   * node of 0.13.0 passes all.
   */
  public String readSince(Instant time, Consumer<StreamPage> each) throws ClientException {
    return readFrom(Times.sinceParameter(time), each);
  }

  /**
   * Like {@link #read}, but then waits for new data, until the stream is closed or the listener
   * returns false.
   */
  public String follow(String offset, Predicate<StreamPage> listener) throws ClientException {
    return pages("offset=" + encode(offset), true, listener::test);
  }

  /** Like {@link #follow}, from the last appends on. */
  public String followLast(long appends, Predicate<StreamPage> listener) throws ClientException {
    return pages("last=" + appends, true, listener::test);
  }

  /**
   * Follows the stream from a reader's stored position, and stores the position after each page
   * that the handler has returned from. So a worker that is killed gets at most one page again. The
   * call ends when the stream is closed, or the handler returns false or throws.
   *
   * @throws ProblemException with status 412 if somebody else has moved this reader
   */
  public void work(String reader, Predicate<StreamPage> handler) throws ClientException {
    NamedStream plain = untraced();
    String[] stored = {plain.position(reader)};
    pages(
        "offset=" + encode(stored[0]),
        true,
        page -> {
          boolean goesOn = handler.test(page);
          plain.move(reader, stored[0], page.nextOffset());
          stored[0] = page.nextOffset();
          return goesOn;
        });
  }

  /** Returns the stored position of a reader, {@link #BEGINNING} for a new one. */
  public String position(String reader) throws ClientException {
    return call("position", _ -> retries.send(Kind.READ, node -> position(node, reader)));
  }

  public void storePosition(String reader, String offset) throws ClientException {
    run(
        "store_position",
        () -> retries.send(Kind.REPEATABLE_WRITE, node -> storeOnce(node, reader, "", offset)));
  }

  public void forgetPosition(String reader) throws ClientException {
    run("forget_position", () -> send(Kind.REPEATABLE_WRITE, "DELETE", path(reader), NO_BODY));
  }

  /**
   * Appends as a producer. Returns null if the stream has forgotten the producer, and certainly
   * lacks the data.
   *
   * @param confirmed the producer's last append
   * @throws ProblemException with status 410 if the stream has lost confirmed appends
   */
  @Nullable Stored produce(String contentType, byte[] data, String id, long seq, Stored confirmed)
      throws ClientException {
    var numbers = new WriteCall.Numbers(id, 0, seq);
    String[] expected = {""};
    // a stream that has forgotten the producer refuses every number but 0
    Retries.Call call = retries.call(seq == 0 ? Kind.KEYED_WRITE : Kind.REPEATABLE_WRITE);
    try {
      return call.send(
          node -> {
            Response head =
                retries
                    .watch(node, false)
                    .ofStream(path)
                    .send(same -> postAs(same, numbers, contentType, data));
            expected[0] = seq == 0 ? "" : head.header("Producer-Expected-Seq");
            Answer answer = answer(node, head);
            if (head.status() == 204 && !call.isInDoubt()) {
              throw LostAnswerException.ofUnexpectedDuplicate();
            }
            return new Stored(answer.page.nextOffset(), answer.receipt);
          });
    } catch (ProblemException e) {
      if (expected[0].isEmpty()) {
        throw e;
      }
      requireAppend(confirmed);
      return null;
    } catch (LostAnswerException e) {
      // the stream may have stored the data before it forgot the producer, but not if it ends there
      if (!expected[0].equals("0") || !endsAt(confirmed.offset(), e)) {
        throw e;
      }
      return null;
    }
  }

  /** Returns whether a producer gives a batch up within this time. */
  boolean givesUpWithin(Duration time) {
    return retries.givesUpWithin(time);
  }

  /**
   * Checks that no deletion or restore has taken what a producer has written.
   *
   * @throws ProblemException with status 410 if the stream has lost this append
   */
  void requireAppend(Stored confirmed) throws ClientException {
    String receipt =
        confirmed.receipt.isEmpty() ? "" : "&replog-receipt=" + encode(confirmed.receipt);
    try {
      page("offset=" + encode(confirmed.offset) + receipt, null);
    } catch (ProblemException e) {
      Problem gone = e.problem();
      if (gone.status() != 410) {
        throw e;
      }
      String title = "The stream has lost confirmed appends of this producer";
      throw new ProblemException(new Problem(410, gone.name(), title, gone.detail(), gone.facts()));
    }
  }

  /** Returns false if no node tells, and adds that failure to the append's. */
  private boolean endsAt(String offset, ClientException ofAppend) {
    try {
      return metadata().endOffset().equals(offset);
    } catch (ClientException e) {
      ofAppend.addSuppressed(e);
      return false;
    }
  }

  /**
   * @param from the position to replace; empty for any
   */
  private Written storeOnce(Transport node, String reader, String from, String to)
      throws ClientException {
    String target = path(reader);
    String[] headers = {TYPE, "text/plain", "If-Match", from};
    return node.writes()
        .position(
            out -> {
              out.writeStringProperty("stream", plainName);
              out.writeStringProperty("reader", reader);
              out.writeStringProperty("position", to);
              if (!from.isEmpty()) {
                out.writeStringProperty("from", from);
              }
            },
            same -> written(same, request(same, "PUT", target, to.getBytes(UTF_8), headers)),
            result -> written(node, result, false));
  }

  Written written(Transport node, Response head) throws ClientException {
    return new Written(head.status(), answer(node, head).page.nextOffset());
  }

  /** Reads the result of a write in a shared request, or throws its error. */
  Written written(Transport node, Json result, boolean hasOffset) throws ClientException {
    int status = (int) result.number("status", 0);
    String offset = result.text("offset", "");
    if (status / 100 != 2) {
      throw onError(SharedWrites.errorIn(node, result), result.isTrue("closed"));
    } else if (hasOffset ? offset.isEmpty() : status != 204) {
      throw SharedWrites.badResult(node);
    }
    return new Written(status, offset);
  }

  /**
   * @param headers further names and values. A header with an empty value is left out
   */
  Response postAs(
      Transport node, WriteCall.Numbers producer, String type, byte[] data, String... headers)
      throws ClientException {
    Request request =
        requestOf("POST", path, data, headers)
            .header(TYPE, type)
            .header("Producer-Id", producer.id())
            .header("Producer-Epoch", Long.toString(producer.epoch()))
            .header("Producer-Seq", Long.toString(producer.seq()));
    return node.send(request, TIMEOUT);
  }

  static String producerOf(String key) {
    String id = ProducerIds.ofKey(Json.encodable(key, "the key"));
    if (id.isEmpty() || id.length() > MAX_PRODUCER_ID_BYTES) {
      throw new IllegalArgumentException(
          "a key has 1 to 200 bytes in percent-encoding; use the hash of a longer one");
    }
    return id;
  }

  private interface PageHandler {
    boolean goesOnAfter(StreamPage page) throws ClientException;
  }

  private String readFrom(String start, Consumer<StreamPage> each) throws ClientException {
    PageHandler all =
        page -> {
          each.accept(page);
          return true;
        };
    return call("read", _ -> pages(start, false, all));
  }

  private String pages(String start, boolean isLive, PageHandler handler) throws ClientException {
    Answer answer = page(start, null);
    while (true) {
      StreamPage page = answer.page;
      if ((!page.isEmpty() && !handler.goesOnAfter(page))
          || page.closed()
          || (page.upToDate() && !isLive)) {
        return page.nextOffset();
      }
      boolean waits = isLive && (page.upToDate() || page.isEmpty());
      answer = page("offset=" + encode(page.nextOffset()), waits ? answer.cursor : null);
    }
  }

  /**
   * @param cursor of the last answer, to wait for data; null not to wait
   */
  private Answer page(String start, @Nullable String cursor) throws ClientException {
    String target = path + "?" + start;
    String[] live = {cursor == null ? "" : "&live=long-poll&cursor=" + encode(cursor)};
    return retries.send(
        cursor == null ? Kind.READ : Kind.POLL,
        node -> {
          try {
            return answer(node, request(node, "GET", target + live[0], NO_BODY));
          } catch (LostAnswerException e) {
            // a long poll may outlast a timeout, also a proxy's; a plain read tells whether it
            // hangs
            boolean wasLive = !live[0].isEmpty();
            live[0] = "";
            if (!wasLive || !(e.getCause() instanceof SocketTimeoutException)) {
              throw e;
            }
            return answer(node, request(node, "GET", target, NO_BODY));
          }
        });
  }

  private String position(Transport node, String reader) throws ClientException {
    return answer(node, request(node, "GET", path(reader), NO_BODY)).page.text().strip();
  }

  /**
   * Stores a position in place of another.
   *
   * @throws ProblemException with status 412 if somebody else has moved the reader; 400, 404 or 410
   *     if the stream was deleted
   */
  public void move(String reader, String from, String to) throws ClientException {
    run("store_position", () -> replacePosition(reader, from, to));
  }

  private void replacePosition(String reader, String from, String to) throws ClientException {
    Retries.Call call = retries.call(Kind.REPEATABLE_WRITE);
    // as a result, a conflict keeps its status also after a lost answer
    Optional<ProblemException> conflict =
        call.send(
            node -> {
              try {
                storeOnce(node, reader, from, to);
                return Optional.empty();
              } catch (ProblemException e) {
                if (!isConflict(e)) {
                  throw e;
                }
                // only an attempt whose answer was lost can have moved the reader for this worker
                boolean isOwn =
                    e.status() == 412 && call.isInDoubt() && position(node, reader).equals(to);
                e.setOutcomeUnknown(call.isInDoubt());
                return isOwn ? Optional.empty() : Optional.of(e);
              }
            });
    if (conflict.isPresent()) {
      throw conflict.get();
    }
  }

  /** Returns whether {@link #move} has failed because the reader or the stream has changed. */
  static boolean isConflict(ProblemException failure) {
    return Set.of(400, 404, 410, 412).contains(failure.status());
  }

  /** Returns this stream without spans, for the requests that are part of other work. */
  NamedStream untraced() {
    return new NamedStream(retries, plainName, false);
  }

  /** Runs a call on this stream in a span. */
  <T> T call(String operation, Spans.Call<T> call) throws ClientException {
    return spans().call(operation, plainName, call);
  }

  /** Like {@link #call}, without a result. */
  void run(String operation, Spans.Action action) throws ClientException {
    spans().run(operation, plainName, action);
  }

  private Spans spans() {
    return isTraced ? retries.spans() : Spans.NONE;
  }

  String name() {
    return plainName;
  }

  String encodedName() {
    return name;
  }

  String path() {
    return path;
  }

  private String path(String reader) {
    return "/v1/readers/" + encode(reader) + "/" + name;
  }

  private Answer send(Kind kind, String method, String target, byte[] body, String... headers)
      throws ClientException {
    return retries.send(kind, node -> answer(node, request(node, method, target, body, headers)));
  }

  /** Sends a request that has no body, without the headers whose value is empty. */
  static Response request(Transport node, String method, String target, String... headers)
      throws ClientException {
    return request(node, method, target, NO_BODY, headers);
  }

  /** Sends a request, without the headers whose value is empty. */
  private static Response request(
      Transport node, String method, String target, byte[] body, String... headers)
      throws ClientException {
    return node.send(requestOf(method, target, body, headers), TIMEOUT);
  }

  private static Request requestOf(String method, String target, byte[] body, String... headers) {
    Request request = new Request(method, target, "*/*").body(List.of(body));
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    return request;
  }

  /** Reads the response to a request for this stream, or throws its error. */
  StreamPage pageIn(Transport node, Response head) throws ClientException {
    return answer(node, head).page;
  }

  private Answer answer(Transport node, Response head) throws ClientException {
    if (head.status() / 100 != 2) {
      throw onError(node.errorFrom(head), head.header(CLOSED).equals("true"));
    }
    StreamPage page =
        new StreamPage(
            node.bytes(head, MAX_PAGE_BYTES),
            head.header(TYPE),
            head.header(NEXT_OFFSET),
            head.header("Stream-Up-To-Date").equals("true"),
            head.header(CLOSED).equals("true"));
    String method = head.request().method();
    boolean isOfStream = head.request().target().startsWith(path);
    if (isOfStream && !method.equals("DELETE")) {
      if (page.nextOffset().isEmpty()) {
        throw node.badAnswer(head, "the response has no " + NEXT_OFFSET);
      }
      if (method.equals("GET") && !head.isFramed()) {
        requireWhole(node, page);
      }
    } else if (!method.equals("GET") && head.status() != 204) {
      throw node.badAnswer(head, "a node confirms this request with 204");
    }
    return new Answer(page, head.header("Stream-Cursor"), head.header("Replog-Receipt"));
  }

  /** Of the pages that end with their connection, only one of JSON shows whether it is whole. */
  private static void requireWhole(Transport node, StreamPage page) throws LostAnswerException {
    try {
      if (!StreamPage.isJson(page.contentType())) {
        throw new EOFException("the page has no length, so a proxy may have cut it");
      }
      var _ = Json.read("{\"values\":" + page.text() + "}");
    } catch (IOException e) {
      throw node.lostAnswer(e);
    }
  }

  /** Names the stream in the error that it is closed. */
  private ClientException onError(ClientException error, boolean isClosed) {

    return error instanceof ProblemException refused && refused.status() == 409 && isClosed
        ? new StreamClosedException(name, refused.problem())
        : error;
  }

  /** Rejects an empty offset, because a request would leave it out. */
  static String checkOffset(String offset) {
    if (offset.isBlank()) {
      throw new IllegalArgumentException("the offset is empty; that of an empty stream is -1");
    }
    return offset;
  }

  /** Rejects a TTL with which a new stream would be gone at once. */
  private static void checkTtl(@Nullable Duration ttl) {
    if (ttl != null && !ttl.isPositive()) {
      throw new IllegalArgumentException("the TTL of a new stream must be above 0, not " + ttl);
    }
  }

  /** Rounds up. Returns an empty text for null. */
  static String seconds(@Nullable Duration time) {
    return time == null
        ? ""
        : Long.toString(Times.check(time, "a TTL or an age").plusNanos(999_999_999).toSeconds());
  }

  /** Returns the name of a stream as a path. */
  static String encodeName(String name) {
    return isPlain(name, "/") ? name : encode(name).replace("%2F", "/");
  }

  static String encode(String text) {
    return isPlain(text, "")
        ? text
        : URLEncoder.encode(Json.encodable(text, "a name or an offset"), UTF_8).replace("+", "%20");
  }

  private static boolean isPlain(String text, String further) {
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c > 'z' || !(Character.isLetterOrDigit(c) || c == '-' || further.indexOf(c) >= 0)) {
        return false;
      }
    }
    return true;
  }
}
