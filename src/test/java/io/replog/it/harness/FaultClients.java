package io.replog.it.harness;

import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.http.HttpConnectTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * Clients that append and read, through any master, while masters change, and record the responses.
 * A client retries an append with a key until a master acknowledges it, and sends an append without
 * a key once. Responses that the API does not allow are recorded as violations.
 */
public final class FaultClients implements AutoCloseable {
  private static final List<String> CONCERNS =
      List.of("majority", "1", "3", "majority", "2", "majority", "all");
  private static final Duration ATTEMPT = Duration.ofSeconds(8);
  private static final Duration TO_END = Duration.ofSeconds(90);
  private static final Duration SLOW_PACE = Duration.ofMillis(400);
  private static final int RECENT = 40;

  /** A linearizable read: the log ended at this sequence. */
  record Seen(long sequence, long invokedNanos, long answeredNanos) {}

  private final List<NodeApi> masters;
  private final List<NodeApi> all;
  private final long seed;
  private final boolean majorityOnly;
  private final Queue<AppendHistory> appends = new ConcurrentLinkedQueue<>();
  private final Queue<Seen> reads = new ConcurrentLinkedQueue<>();
  private final Map<Long, String> shownAsCommitted = new ConcurrentHashMap<>();
  private final Queue<String> violations = new ConcurrentLinkedQueue<>();
  private final Map<String, AtomicInteger> statuses = new ConcurrentHashMap<>();
  private final AtomicInteger committed = new AtomicInteger();
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final List<Future<?>> running = new ArrayList<>();
  private volatile CountDownLatch fullSpeed = new CountDownLatch(0);
  private volatile long highestSequence;
  private volatile boolean finishing;
  private volatile boolean closed;

  private FaultClients(List<NodeApi> masters, List<NodeApi> all, long seed, boolean majorityOnly) {
    this.masters = masters;
    this.all = all;
    this.seed = seed;
    this.majorityOnly = majorityOnly;
  }

  /**
   * Starts clients that append single messages and batches with every write concern, and clients
   * that read with every read concern.
   */
  public static FaultClients mixed(TestCluster cluster, int writers, int readers, long seed) {
    return start(cluster, writers, readers, seed, false);
  }

  /** Starts clients whose appends all wait until a majority has fsynced them. */
  public static FaultClients ofMajority(TestCluster cluster, int writers, long seed) {
    return start(cluster, writers, 0, seed, true);
  }

  private static FaultClients start(
      TestCluster cluster, int writers, int readers, long seed, boolean majorityOnly) {
    FaultClients clients =
        new FaultClients(
            cluster.masters().stream().map(TestNode::api).toList(),
            cluster.nodes().stream().map(TestNode::api).toList(),
            seed,
            majorityOnly);
    for (int i = 0; i < writers; i++) {
      int number = i;
      Random random = new Random(seed * 31 + i);
      clients.running.add(clients.threads.submit(() -> clients.write(number, random)));
    }
    for (int i = 0; i < readers; i++) {
      Random random = new Random(seed * 37 + i);
      clients.running.add(clients.threads.submit(() -> clients.read(random)));
    }
    return clients;
  }

  /** Returns the number of appends that a response reported as committed. */
  public int committed() {
    return committed.get();
  }

  /**
   * Starts a node, and waits until it listens. Meanwhile the clients go on slowly: the cluster does
   * not change in these seconds, and the new JVM needs the processors.
   */
  public void startBeside(TestNode node) {
    fullSpeed = new CountDownLatch(1);
    try {
      node.start();
      node.awaitListening();
    } finally {
      fullSpeed.countDown();
    }
  }

  private void keepPace() {
    try {
      var _ = fullSpeed.await(SLOW_PACE.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    }
  }

  /** Waits until each client has completed its current append. */
  public void finish() throws Exception {
    finishing = true;
    for (Future<?> client : running) {
      client.get(TO_END.toSeconds(), TimeUnit.SECONDS);
    }
  }

  List<AppendHistory> appends() {
    return List.copyOf(appends);
  }

  List<Seen> reads() {
    return List.copyOf(reads);
  }

  /** Returns the hash of every entry that a majority read returned, by sequence. */
  Map<Long, String> shownAsCommitted() {
    return Map.copyOf(shownAsCommitted);
  }

  List<String> violations() {
    return List.copyOf(violations);
  }

  /** Returns the number of responses by status. */
  public Map<String, AtomicInteger> statuses() {
    return new TreeMap<>(statuses);
  }

  @Override
  public void close() {
    finishing = true;
    closed = true;
    threads.shutdownNow();
    threads.close();
  }

  // ---- appends

  private void write(int client, Random random) {
    for (int i = 0; !finishing; i++) {
      String name = "%x-%d-%d".formatted(seed, client, i);
      boolean batch = !majorityOnly && random.nextInt(7) == 0;
      List<String> messages =
          batch
              ? IntStream.range(0, 2 + random.nextInt(3)).mapToObj(n -> name + "." + n).toList()
              : List.of(name);
      boolean keyed = random.nextInt(4) > 0;
      String w = majorityOnly ? "majority" : CONCERNS.get(random.nextInt(CONCERNS.size()));
      boolean journal = majorityOnly || random.nextInt(6) > 0;
      AppendHistory append =
          new AppendHistory(
              messages, keyed ? Optional.of("key-" + name) : Optional.empty(), w, journal);
      appends.add(append);
      appendUntilSettled(append, random);
      keepPace();
    }
  }

  private void appendUntilSettled(AppendHistory append, Random random) {
    boolean waitsForMajority = append.keyed() && (majorityOnly || random.nextInt(2) == 0);
    long deadline = System.nanoTime() + TO_END.toNanos();
    boolean retry = true;
    while (retry && !closed && System.nanoTime() < deadline) {
      long timeoutMs = 300L + random.nextInt(1500);
      Append request =
          append.weak().isEmpty() ? append.request(timeoutMs) : append.majorityRequest(timeoutMs);
      send(append, request, random);
      boolean settled = append.isCommitted() || (!append.weak().isEmpty() && !waitsForMajority);
      retry = append.keyed() && !settled;
      if (!append.isCommitted()) {
        LockSupport.parkNanos(Duration.ofMillis(15 + random.nextInt(60)).toNanos());
      }
    }
    if (retry && !closed) {
      violations.add("not settled in " + TO_END + ": " + append);
    }
  }

  private void send(AppendHistory append, Append request, Random random) {
    NodeApi master = masters.get(random.nextInt(masters.size()));
    Answer answer;
    try {
      answer = master.append(request, ATTEMPT);
    } catch (UncheckedIOException e) {
      boolean nothingSent =
          e.getCause() instanceof ConnectException
              || e.getCause() instanceof HttpConnectTimeoutException;
      if (!nothingSent) {
        append.unknown();
      }
      count(nothingSent ? "no connection" : "connection lost");
      return;
    }
    count(Integer.toString(answer.status()));
    switch (answer.status()) {
      case 201, 202 -> recordAcknowledgement(append, request, answer);
      case 421, 507 -> {}
      case 503 -> {
        if (answer.header("Retry-After").isEmpty()) {
          violations.add("no Retry-After: " + answer);
        }
      }
      case 504 -> {
        append.unknown();
        if (!answer.json().text("type").endsWith(":unknown-outcome")) {
          violations.add("another 504: " + answer);
        }
      }
      default -> {
        append.unknown();
        violations.add("unexpected " + answer + " to " + append);
      }
    }
  }

  private void recordAcknowledgement(AppendHistory append, Append request, Answer answer) {
    Json result = answer.json();
    boolean batch = request.batch();
    long first = result.number(batch ? "firstSequence" : "sequence");
    boolean satisfied = result.bool("satisfied");
    if (satisfied != (answer.status() == 201)) {
      violations.add("satisfied and status contradict each other: " + answer);
    }
    if (batch && result.number("lastSequence") != first + append.messages().size() - 1) {
      violations.add("a batch with gaps: " + answer);
    }
    // The cluster has at most five copies, so 3 and all are majorities. An entry that the response
    // calls committed must survive too.
    boolean majority = !List.of(1L, 2L).contains(request.options().get("w"));
    boolean durable = request.options().get("j").equals(true);
    if ((satisfied && majority && durable) || result.bool("committed")) {
      append.committed(first);
      committed.incrementAndGet();
    } else {
      append.weak(first, Json.abbreviated(answer.body()));
    }
    highestSequence = Math.max(highestSequence, first);
  }

  private void count(String status) {
    statuses.computeIfAbsent(status, s -> new AtomicInteger()).incrementAndGet();
  }

  // ---- reads

  private void read(Random random) {
    while (!finishing) {
      try {
        switch (random.nextInt(3)) {
          case 0 -> linearizable(masters.get(random.nextInt(masters.size())));
          case 1 -> records(all.get(random.nextInt(all.size())), "majority");
          default -> records(all.get(random.nextInt(all.size())), "local");
        }
      } catch (UncheckedIOException disconnected) {
        count("read lost");
      }
      LockSupport.parkNanos(Duration.ofMillis(5 + random.nextInt(30)).toNanos());
      keepPace();
    }
  }

  private void linearizable(NodeApi master) {
    long invoked = System.nanoTime();
    Answer answer = master.poll("/messages?concern=linearizable&limit=1");
    long answered = System.nanoTime();
    switch (answer.status()) {
      case 200 -> reads.add(new Seen(answer.json().number("last"), invoked, answered));
      case 421, 503 -> {}
      default -> violations.add("unexpected answer to a read: " + answer);
    }
  }

  private void records(NodeApi node, String concern) {
    long first = Math.max(1, highestSequence - RECENT);
    String path =
        "/messages?concern=%s&from=%d&limit=%d&show=entries".formatted(concern, first, 2 * RECENT);
    Answer answer = node.records(path);
    if (answer.status() == 503) {
      return;
    }
    if (answer.status() != 200) {
      violations.add("unexpected answer to a read: " + answer);
      return;
    }
    long expected = first;
    for (String line : answer.body().lines().toList()) {
      Json entry = Json.parse(line);
      long sequence = entry.number("sequence");
      if (sequence != expected++) {
        violations.add("%s: entry %d where %d belongs".formatted(path, sequence, expected - 1));
        return;
      }
      if (concern.equals("majority")) {
        String hash = entry.text("hash");
        String before = shownAsCommitted.putIfAbsent(sequence, hash);
        if (before != null && !before.equals(hash)) {
          violations.add("two entries %d were shown as committed: %s".formatted(sequence, line));
        }
      }
    }
  }
}
