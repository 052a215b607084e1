package io.replog.sim.streams;

import io.replog.Records;
import io.replog.core.Entry;
import io.replog.sim.compaction.ForgettingModel;
import io.replog.sim.harness.Violation;
import io.replog.sim.streams.StreamModel.Plain;
import io.replog.sim.streams.StreamWrite.Append;
import io.replog.sim.streams.StreamWrite.Create;
import io.replog.sim.streams.StreamWrite.Delete;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The versions of the {@link StreamModel} in the order of the committed log. The log says only
 * which request took effect when, and at which offset. Each change must be that of a request which
 * a client has sent and which the model accepts then, and each answer must be right for a version
 * between the request and the answer.
 */
public final class StreamHistory {
  /** One sending of a request. */
  public static final class Attempt {
    private final StreamWrite write;
    private final long sentNanos;
    private final int firstVersion;

    private Attempt(StreamWrite write, long sentNanos, int firstVersion) {
      this.write = write;
      this.sentNanos = sentNanos;
      this.firstVersion = firstVersion;
    }

    @Override
    public String toString() {
      return write.toString();
    }
  }

  /**
   * The model after a committed change.
   *
   * @param causes the unanswered attempts that may have caused the change; none once one is known
   * @param needsCause false for an expiry
   * @param restores true if the change only restores a forgotten producer
   */
  private record Version(
      long sequence,
      StreamModel model,
      List<Attempt> causes,
      boolean needsCause,
      boolean restores) {
    String answerTo(StreamWrite write) {
      return restores ? model.answerToRepetition(write) : model.answerAfter(write);
    }
  }

  /** A read that a master was told of while its log ended at {@code lastSequence}. */
  private record Renewal(long nanos, long epoch, long lastSequence) {}

  private final List<Version> versions =
      new ArrayList<>(List.of(new Version(0, StreamModel.EMPTY, new ArrayList<>(), false, false)));
  private final Set<Attempt> open = new LinkedHashSet<>();
  private final List<StreamText> frame = new ArrayList<>();
  private final Map<String, List<String>> dataBefore = new HashMap<>();
  private final Map<String, Long> firsts = new HashMap<>();
  private final Map<String, Long> anchors = new HashMap<>();
  private final Map<String, Long> usedNanos = new HashMap<>();
  private final Map<String, Renewal> renewals = new HashMap<>();
  private final Map<String, TreeMap<Long, Long>> countedForks = new HashMap<>();
  private long expiries;
  private boolean isDirected;

  /**
   * Accepts every stream frame without a check, for a test that writes and checks streams itself.
   */
  public void leaveToTest() {
    isDirected = true;
  }

  /** Undoes {@link #leaveToTest}, for a test that reports each request to {@link #sent}. */
  public void followRequests() {
    isDirected = false;
  }

  public StreamModel now() {
    return versions.getLast().model();
  }

  /** Returns the model after the committed entry with this sequence. */
  StreamModel at(long sequence) {
    return versions.reversed().stream()
        .filter(version -> version.sequence() <= sequence)
        .findFirst()
        .orElseThrow()
        .model();
  }

  /** Returns whether a later entry has deleted a stream, even if another one has its name now. */
  boolean isDeletedAfter(String name, long sequence) {
    return versions.stream()
        .anyMatch(version -> version.sequence() > sequence && version.model().live(name) == null);
  }

  /** Returns the sequence of the last committed change. */
  public long lastChange() {
    return versions.getLast().sequence();
  }

  long expiries() {
    return expiries;
  }

  /** Returns the sequence of a stream's newest {@code create} or {@code state}. */
  long anchorOf(String name) {
    return anchors.get(name);
  }

  /** Returns the sequence of a stream's first append; the highest number if it has none. */
  long firstOf(String name) {
    return firsts.get(name);
  }

  /**
   * Returns the forks that a row counts after an entry: those of the model at the row's anchor. A
   * deletion on a tight disk leaves the count as it is, unless it takes the last fork.
   */
  long countedForks(String name, long sequence) {
    long forks = at(sequence).forksOf(name);
    return forks == 0 ? 0 : Math.max(forks, countedForks.get(name).floorEntry(sequence).getValue());
  }

  // ---- clients

  public Attempt sent(StreamWrite write, long nowNanos) {
    Attempt attempt = new Attempt(write, nowNanos, versions.size() - 1);
    open.add(attempt);
    return attempt;
  }

  /** Checks a final answer. An attempt without one may take effect at any later time. */
  public void answered(Attempt attempt, String answer) {
    var _ = answered(attempt, answer, 0);
  }

  /**
   * Checks the answer to an attempt that must follow another one.
   *
   * @param notBefore what this method has returned for that attempt
   * @return the earliest version that fits the answer
   */
  int answered(Attempt attempt, String answer, int notBefore) {
    int first = Math.max(attempt.firstVersion, notBefore);
    List<Version> during = versions.subList(first, versions.size());
    int earliest =
        IntStream.range(0, during.size())
            .filter(
                i ->
                    during.get(i).model().allows(attempt.write, answer)
                        || (during.get(i).causes().contains(attempt)
                            && during.get(i).answerTo(attempt.write).equals(answer)))
            .findFirst()
            .orElse(0);
    List<Version> written =
        during.stream()
            .filter(version -> version.causes().contains(attempt))
            .filter(version -> version.answerTo(attempt.write).equals(answer))
            .toList();
    // a reader's answer does not tell whether it has written, nor a deletion's which stream it met
    if (written.size() == 1 && !(attempt.write instanceof StreamWrite.Store)) {
      written.getFirst().causes().clear();
      wroteNothingElse(attempt);
    }
    if (!written.isEmpty()) {
      open.remove(attempt);
      return first + earliest;
    }
    if (during.stream().noneMatch(v -> v.model().allows(attempt.write, answer))) {
      throw new Violation(
          answer.contains(" new ") ? "S1" : "S3",
          "%s is answered with %s, but the committed log gives %s"
              .formatted(
                  attempt,
                  answer,
                  during.stream()
                      .map(version -> version.model().answersWithoutWrite(attempt.write))
                      .distinct()
                      .toList()));
    }
    wroteNothingElse(attempt);
    return first + earliest;
  }

  /** Checks that every change has another cause than an attempt that is known not to be it. */
  public void wroteNothingElse(Attempt attempt) {
    open.remove(attempt);
    for (Version version : versions.subList(attempt.firstVersion, versions.size())) {
      if (version.causes().remove(attempt) && version.causes().isEmpty() && version.needsCause()) {
        throw new Violation(
            "S3", attempt + " is committed at " + version.sequence() + " against its answer");
      }
    }
  }

  /** Records a read, after which the master must not append an expiry for a TTL. */
  void renewed(String name, long nanos, long epoch, long lastSequence) {
    renewals.put(name, new Renewal(nanos, epoch, lastSequence));
  }

  // ---- the log

  /**
   * Takes the next committed entry.
   *
   * @return false if it is a message
   */
  public boolean commit(Entry entry, long nowNanos) {
    if (frame.isEmpty() && !"".equals(entry.key())) {
      return false;
    }
    frame.add(StreamText.of(entry));
    if (frame.size() == Integer.parseInt(frame.getFirst().fields().getOrDefault("entries", "1"))) {
      joinParts();
      frame.removeIf(text -> text.name().startsWith(ForgettingModel.PREFIX));
      if (!isDirected
          && !frame.isEmpty()
          && open.isEmpty()
          && versions.size() == 1
          && !frame.getFirst().name().equals("__ds")) {
        throw new Violation("S8", "no client asked for " + frame);
      }
      for (int i = 0; !isDirected && i < frame.size(); ) {
        int end = i + 1;
        while (end < frame.size() && frame.get(i).is("create") && continues(frame.get(end))) {
          end++;
        }
        commit(frame.subList(i, end), nowNanos);
        i = end;
      }
      for (StreamText text : frame) {
        if (text.is("create") || text.is("state")) {
          countedForks
              .computeIfAbsent(text.name(), _ -> new TreeMap<>())
              .put(entry.sequence(), now().forksOf(text.name()));
        }
      }
      frame.clear();
    }
    return true;
  }

  private void joinParts() {
    for (int i = frame.size() - 2; i >= 0; i--) {
      if (frame.get(i).is("part")) {
        String piece = frame.remove(i).body();
        frame.set(i, Records.with(frame.get(i), "body", piece + frame.get(i).body()));
      }
    }
  }

  private static boolean continues(StreamText text) {
    return text.is("append") || text.is("update");
  }

  /** Takes one entry, or a creation with its appends. The checks of tables cover other rows. */
  private void commit(List<StreamText> texts, long nowNanos) {
    StreamText first = texts.getFirst();
    String name = first.name();
    if (first.is("create") || first.is("state")) {
      anchors.put(name, first.entry().sequence());
    }
    if (first.is("update") && first.has("producer") && !first.has("closed")) {
      restore(first);
      return;
    }
    Plain stream = now().live(name);
    boolean deletes = stream != null && (first.is("delete") || first.has("gone"));
    if (!deletes && !first.is("create") && !first.is("append") && !isAskedUpdate(first)) {
      return;
    }
    List<Attempt> causes = new ArrayList<>(open);
    causes.removeIf(
        attempt -> !attempt.write.name().equals(name) || !fits(resolve(attempt, first), texts));
    boolean expires = deletes && hasExpired(stream, first, nowNanos);
    if (causes.isEmpty() && !expires) {
      throw new Violation(
          deletes ? "S7" : first.has("producer") ? "S2" : "S3",
          "%s is committed, but no request may do that to %s"
              .formatted(texts, now().streams().get(name)));
    }
    StreamWrite write = deletes ? new Delete(name) : resolve(causes.getFirst(), first);
    List<StreamText> moves = texts.stream().filter(t -> t.is("create") || t.is("append")).toList();
    StreamModel next = now().after(write, moves.stream().map(StreamText::offset).toList());
    if (!deletes) {
      recordOffsets(name, next.streams().get(name), moves);
      long sent = causes.getFirst().sentNanos;
      usedNanos.merge(name, sent, Math::max);
    }
    if (first.is("create")) {
      renewals.remove(name);
    }
    expiries += causes.isEmpty() ? 1 : 0;
    versions.add(new Version(frame.getLast().entry().sequence(), next, causes, !expires, false));
  }

  /** Takes the update with which a master answers a repetition whose producer the row lacks. */
  private void restore(StreamText update) {
    List<Attempt> causes = new ArrayList<>(open);
    causes.removeIf(
        attempt ->
            !(attempt.write instanceof Append append
                && append.name().equals(update.name())
                && update.fields().get("producer").equals(producerOf(append))
                && now().isForgottenRepetition(append)));
    if (causes.isEmpty() || update.has("seq")) {
      throw new Violation("S15", update + " drops an append that the stream does not have");
    }
    usedNanos.merge(update.name(), causes.getFirst().sentNanos, Math::max);
    StreamModel next = now().afterRestoring(causes.getFirst().write);
    versions.add(new Version(frame.getLast().entry().sequence(), next, causes, true, true));
  }

  /** A fork without an offset may take any end that its source has had since the request. */
  private StreamWrite resolve(Attempt attempt, StreamText text) {
    if (attempt.write instanceof Create c
        && c.fork() != null
        && c.fork().offset() == null
        && text.is("create")) {
      for (Version version : versions.subList(attempt.firstVersion, versions.size())) {
        Plain source = version.model().live(c.fork().source());
        if (source != null && source.end().equals(text.offset())) {
          var at = new StreamWrite.ForkAt(c.fork().source(), source.end(), 0);
          return new Create(
              c.name(), c.json(), c.body(), c.closed(), c.ttlSeconds(), at, c.trimmedWithLog());
        }
      }
    }
    return attempt.write;
  }

  /** Any other update records a read. */
  private static boolean isAskedUpdate(StreamText text) {
    return text.is("update") && (text.has("closed") || text.has("reader"));
  }

  /** Returns true if the model accepts the request now, and the entries say what it asks for. */
  private boolean fits(StreamWrite write, List<StreamText> texts) {
    StreamText first = texts.getFirst();
    List<String> bodies = texts.stream().filter(t -> t.is("append")).map(StreamText::body).toList();
    boolean closes = texts.stream().anyMatch(text -> text.has("closed"));
    if (!now().accepts(write) || !now().bodiesOf(write).equals(bodies)) {
      return false;
    }
    return switch (write) {
      case Create create ->
          first.is("create")
              && !texts.getLast().has("producer")
              && !texts.getLast().has("seq")
              && create.closed() == closes
              && fits(create, first);
      case Append append ->
          (now().streams().containsKey(append.name())
                  ? continues(first)
                  : first.is("create") && texts.size() == 2 && fits(append.create(), first))
              && append.close() == closes
              && Objects.equals(append.seq(), texts.getLast().fields().get("seq"))
              && Objects.equals(producerOf(append), texts.getLast().fields().get("producer"));
      case StreamWrite.Store store ->
          (StreamWrite.READER + "," + StreamModel.stored(store.offset()))
              .equals(first.fields().get("reader"));
      case Delete _ -> first.is("delete") || first.is("state");
    };
  }

  private boolean fits(Create create, StreamText text) {
    Plain expected = now().after(create, List.of()).streams().get(create.name());
    StreamWrite.ForkAt fork = create.fork();
    String origin = text.fields().getOrDefault("fork", "");
    boolean sameOrigin =
        fork == null
            ? origin.isEmpty()
            : origin.startsWith(fork.source() + ",")
                && origin.endsWith("," + fork.subOffset())
                && (StreamModel.BEGINNING.equals(fork.offset())
                    || now().live(fork.source()).indexOf(text.offset())
                        == expected.offsets().size());
    return sameOrigin
        && expected.created().trimmedWithLog() == text.has("retention")
        && StreamWrite.type(create.json()).equals(text.fields().get("type"))
        && String.valueOf(expected.offsets().size()).equals(text.fields().get("n"))
        && String.valueOf(expected.created().ttlSeconds())
            .equals(String.valueOf(text.fields().get("ttl")));
  }

  private static @Nullable String producerOf(Append append) {
    StreamWrite.Numbered p = append.producer();
    return p == null ? null : p.id() + "," + p.epoch() + "," + p.number();
  }

  /** Returns true if the TTL has passed in real time since the last write and the last read. */
  private boolean hasExpired(Plain stream, StreamText deletion, long nowNanos) {
    Long ttl = stream.created().ttlSeconds();
    long used = usedNanos.get(deletion.name());
    Renewal read = renewals.get(deletion.name());
    Entry entry = deletion.entry();
    if (read != null && read.epoch() == entry.epoch() && read.lastSequence() < entry.sequence()) {
      used = Math.max(used, read.nanos());
    }
    return ttl != null && nowNanos - used >= ttl * 1_000_000_000L;
  }

  /** Checks that no offset ever follows other data than it did before. */
  private void recordOffsets(String name, Plain stream, List<StreamText> moves) {
    int at = stream.offsets().size() - moves.size();
    for (StreamText move : moves) {
      List<String> data = stream.bodies().subList(0, at++);
      if (!dataBefore.computeIfAbsent(move.offset(), offset -> data).equals(data)) {
        throw new Violation("S4", move + " gives an offset to other data than before");
      }
      if (move.is("append")) {
        firsts.merge(
            name,
            move.entry().sequence() - Long.parseLong(move.fields().getOrDefault("parts", "0")),
            Math::min);
      } else {
        firsts.put(
            name, data.isEmpty() ? Long.MAX_VALUE : firstOf(stream.created().fork().source()));
      }
    }
  }
}
