package io.replog.sim.compaction;

import io.replog.core.Entry;
import io.replog.core.stream.Caps;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StreamRequest;
import io.replog.core.stream.StreamRequests;
import io.replog.core.stream.StreamRow;
import io.replog.sim.compaction.ForgettingModel.Plain;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.sim.seeds.Hazard;
import io.replog.sim.streams.StreamText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.random.RandomGenerator;
import java.util.stream.Collectors;

/** Writes the streams of a {@link ForgettingModel}, and remembers what it has asked for when. */
public final class ForgettingClients {
  private static final long SECOND = 1_000_000_000L;
  private static final long TTL_SECONDS = 1;

  private final SimClock clock;
  private final ForgettingModel model;
  private final RandomGenerator random;
  private final Set<Hazard> features;
  private final int bodiesPerName;
  private final Map<String, Long> sentNanos = new HashMap<>();
  private final Set<String> askedCuts = new HashSet<>();

  /** The epoch and the words of each request that has no answer yet. */
  private final List<Map.Entry<Long, List<String>>> waiting = new ArrayList<>();

  private int bodies;
  private int longevity = 1;

  /**
   * @param features any of cuts, caps, forks, expiry and producers
   * @param bodiesPerName after so many bodies, a new name replaces the oldest one for good
   */
  public ForgettingClients(
      SimClock clock,
      ForgettingModel model,
      RandomGenerator random,
      Set<Hazard> features,
      int bodiesPerName) {
    this.clock = clock;
    this.model = model;
    this.random = random;
    this.features = features;
    this.bodiesPerName = bodiesPerName;
  }

  /** Makes deletions and cuts rarer and caps wider by a factor, so that streams span kept files. */
  public void setLongevity(int longevity) {
    this.longevity = longevity;
  }

  int bodies() {
    return bodies;
  }

  /** Returns when a name or a body was last sent. */
  long sentNanos(String word) {
    return sentNanos.get(word);
  }

  /** Returns the names and bodies of the requests that the master of an epoch has not answered. */
  Set<String> wordsWaitingIn(long epoch) {
    return waiting.stream()
        .filter(request -> request.getKey() == epoch)
        .flatMap(request -> request.getValue().stream())
        .collect(Collectors.toSet());
  }

  /** Returns whether no request has named a stream for as long as its TTL. */
  public boolean isIdle(String name) {
    return clock.nowNanos() - sentNanos.get(name) > TTL_SECONDS * SECOND;
  }

  public String name() {
    return ForgettingModel.PREFIX
        + (bodies / bodiesPerName + random.nextInt(longevity == 1 ? 6 : 3))
        + ".";
  }

  /** Sends four requests at once, so that each sees uncommitted ones. */
  public void burst(SimNode master, Executor readers) {
    String name = name();
    for (int i = 0; i < 4 && master.up(); i++) {
      write(master, random.nextBoolean() ? name : name(), name, readers);
    }
  }

  /** Checks why an entry has cut appends off, and returns whether a client has asked for it. */
  boolean checkCut(Entry entry, List<StreamText> dropped) {
    String name = StreamText.of(entry).name();
    boolean isAsked = askedCuts.contains(name + dropped.getLast().offset());
    long age = clock.nowNanos() - sentNanos.get(dropped.getLast().body().replace("x", ""));
    long cap = model.at(entry.sequence()).get(name).caps().get(2);
    if (!isAsked && (cap == 0 || age < cap * SECOND)) {
      throw new Violation("F2", entry.message() + " drops an append after " + age + " ns");
    }
    return isAsked;
  }

  private void write(SimNode node, String name, String source, Executor readers) {
    Plain stream = model.now().get(name);
    Plain original = model.now().get(source);
    int dice = random.nextInt(12);
    boolean mayShorten = longevity == 1 || random.nextInt(longevity) == 0;
    int firstBody = bodies;
    StreamRequest.Action action;
    if (stream == null && original != null && features.contains(Hazard.FORKS)) {
      action = StreamRequests.fork(source, dice < 4 ? null : offsetOf(original), 0);
    } else if (stream == null) {
      action = create(dice);
    } else if (dice == 0 && mayShorten) {
      action = StreamRequests.DELETE;
    } else if (dice == 1 && (mayShorten || stream.from() == 0) && features.contains(Hazard.CUTS)) {
      Offset at = offsetOf(stream);
      askedCuts.add(name + at);
      action = new StreamRequest.Cut(at);
    } else if (dice > 8 && features.contains(Hazard.PRODUCERS)) {
      action = produce(node.node().streams().row(name), "p" + dice);
    } else {
      action = StreamRequests.append(body());
    }
    sentNanos.put(name, clock.nowNanos());
    List<String> words = bodies == firstBody ? List.of(name) : List.of(name, wordOf(firstBody));
    var request = Map.entry(node.activeEpoch(), words);
    waiting.add(request);
    node.node()
        .streams()
        .write(
            new StreamRequest(name, action, null, null),
            _ -> waiting.remove(request),
            Runnable::run,
            () -> {},
            readers::execute);
  }

  private StreamRequest.Create create(int dice) {
    Caps caps =
        features.contains(Hazard.CAPS)
            ? new Caps(
                dice % 4 == 0 ? 3L * longevity : 0,
                dice % 3 == 0 ? 120L * longevity : 0,
                dice % 5 == 0 ? 3 : 0)
            : Caps.NONE;
    Long ttl =
        features.contains(Hazard.EXPIRY) && random.nextInt(3) == 0
            ? Long.valueOf(TTL_SECONDS)
            : null;
    return new StreamRequest.Create(
        StreamRequests.TEXT, StreamRequests.body(body()), false, ttl, null, null, false, caps);
  }

  private StreamRequest.Append produce(StreamRow row, String id) {
    Producer last = row == null ? null : row.producer(id);
    return StreamRequests.produce(id, 0, last == null ? 0 : last.seq() + 1, body());
  }

  private String body() {
    String word = wordOf(bodies++);
    sentNanos.put(word, clock.nowNanos());
    return word + "x".repeat(random.nextInt(longevity == 1 ? 60 : 300));
  }

  private static String wordOf(int body) {
    return "body-" + body + ".";
  }

  private Offset offsetOf(Plain stream) {
    int n = stream.appends().size() - random.nextInt(5);
    return n < 1 ? Offset.BEGINNING : Offset.parse(stream.appends().get(n - 1).offset());
  }
}
