package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.replog.core.stream.StreamOutcome.Appended;
import io.replog.core.stream.StreamOutcome.Conflict;
import io.replog.core.stream.StreamOutcome.Created;
import io.replog.core.stream.StreamRequest.Append;
import io.replog.core.stream.StreamRequest.Create;
import io.replog.core.stream.StreamRequest.Delete;
import io.replog.core.stream.StreamRequest.Expect;
import io.replog.core.stream.StreamRequest.ForkOf;
import io.replog.core.stream.StreamRequest.SetLifetime;
import io.replog.core.stream.StreamRequest.StoreJob;
import io.replog.core.stream.StreamRequest.StoreReader;
import io.replog.core.stream.StreamSettings.Fork;
import java.util.Arrays;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.IntSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides one {@link StreamRequest} for the master, by the Durable Streams protocol. It changes
 * nothing itself.
 *
 * @param rows returns the row of a name, with the effects of all entries that have a sequence
 * @param nextSequence the sequence of the first entry that the request would write
 * @param clockMillis the stream clock, on which TTLs count
 * @param ids returns a random number for a new stream
 * @param isDiskTight whether a deletion has to write as little as it can
 * @param repetitions knows the recent appends, also those that only have a sequence
 */
public record StreamRules(
    Function<String, @Nullable StreamRow> rows,
    long nextSequence,
    long clockMillis,
    IntSupplier ids,
    boolean isDiskTight,
    Repetitions repetitions) {

  private static final String DEFAULT_TYPE = "application/octet-stream";

  private static final Conflict TOO_MANY_READERS =
      new Conflict("the stream has " + StoreReader.MAX_READERS + " readers; delete one first");

  /** The master removes the rest of a longer chain of gone sources in later frames. */
  private static final int MAX_DELETIONS_PER_FRAME = 256;

  /** What the master has to do. */
  public sealed interface Decision {}

  /** Write nothing, and answer once the rows that the decision used are certain. */
  public record Answer(StreamOutcome outcome) implements Decision {}

  /**
   * Append the frame, and answer once it is committed.
   *
   * @param addedBytes memory that the frame adds to the table with a new stream, a new producer, a
   *     new cohort or a longer {@code Stream-Seq}
   * @param digest what {@link Repetitions} has to remember of the frame, or null
   */
  public record Write(
      StreamFrame frame, StreamOutcome outcome, long addedBytes, @Nullable AppendDigest digest)
      implements Decision {
    Write(StreamFrame frame, StreamOutcome outcome, long addedBytes) {
      this(frame, outcome, addedBytes, null);
    }
  }

  /**
   * Read the {@link OffsetCheck} from this row's entries, and ask again with it.
   *
   * @param part the index in {@link StreamRequest#parts} of the write that needs the check
   */
  public record ReadSource(StreamRow source, int part) implements Decision {
    public ReadSource(StreamRow source) {
      this(source, 0);
    }
  }

  /**
   * Decides a request.
   *
   * @param check what an earlier {@link ReadSource} asked for, or null
   */
  public Decision decide(StreamRequest request, @Nullable OffsetCheck check) {
    Call call = request.call();
    if (call == null) {
      return decideByRow(request, check);
    }
    Call.Fate fate = repetitions.find(request.name(), call);
    if (fate == Call.Fate.UNKNOWN && rows.apply(request.name()) == null) {
      return new Answer(new StreamOutcome.NotFound()); // an earlier stream may have had the write
    }
    Decision decision = decideByRow(request, check);
    if (fate == Call.Fate.STORED && !isDuplicate(decision)) {
      return new Answer(new StreamOutcome.Repeated(Offset.BEGINNING));
    }
    if (fate != Call.Fate.STORED && decision instanceof Write write) {
      write.frame().name(call);
    }
    return decision;
  }

  /** Returns whether a stream has recognized an append that it has already. */
  private static boolean isDuplicate(Decision decision) {
    return decision instanceof Answer(Appended _)
        || (decision instanceof Write(_, Appended appended, _, _) && appended.isDuplicate());
  }

  private Decision decideByRow(StreamRequest request, @Nullable OffsetCheck check) {
    StreamRow row = rows.apply(request.name());
    return switch (request.action()) {
      case Commit commit -> CommitRules.decide(this, commit);
      case Expect(Offset end) when row != null && !row.gone() ->
          new Answer(
              isSameOffset(end, row.end())
                  ? new Appended(true, row.end(), row.closed(), null, row.id())
                  : new StreamOutcome.WrongOffset(row.end()));
      case Create create when row != null -> new Answer(compare(row, create));
      case Create create -> create(request.name(), create, check);
      case Append append when row != null && !row.gone() ->
          append(new StreamFrame(nextSequence), row, append);
      case Append append when row == null && append.create() != null ->
          createAndAppend(request.name(), append.create(), append);
      case Delete(Offset end) when row != null && !row.gone() ->
          end == null || isSameOffset(end, row.end())
              ? delete(row)
              : new Answer(new StreamOutcome.WrongOffset(row.end()));
      case StoreReader reader when row != null && !row.gone() -> storeReader(row, reader, check);
      case StoreJob job when row != null && !row.gone() -> storeJob(row, job);
      case StreamRequest.Cut(Offset at) when row != null && !row.gone() -> cut(row, at, check);
      case SetLifetime lifetime when row != null && !row.gone() -> setLifetime(row, lifetime);
      case Append _,
          Delete _,
          Expect _,
          StoreReader _,
          StoreJob _,
          StreamRequest.Cut _,
          SetLifetime _ ->
          new Answer(row == null ? new StreamOutcome.NotFound() : new StreamOutcome.Gone());
    };
  }

  /** Returns the rules for a write whose entries follow those of a frame. */
  StreamRules after(StreamFrame frame) {
    return new StreamRules(
        name -> frame.rows().containsKey(name) ? frame.rows().get(name) : rows.apply(name),
        nextSequence + frame.size(),
        clockMillis,
        ids,
        isDiskTight,
        repetitions);
  }

  /**
   * Returns the time until a stream expires, or {@link Long#MAX_VALUE}. A TTL gets a tenth more: a
   * read may go unrecorded for a twentieth on its own node, and for another on the master. A job
   * with attempts or a wait suspends a TTL.
   */
  public long millisUntilExpiry(StreamRow row, long wallMillis) {
    Long ttl = row.settings().ttlSeconds();
    Long expiresAt = row.settings().expiresAtMillis();
    if (row.gone() || (ttl != null && row.isInWork())) {
      return Long.MAX_VALUE;
    }
    if (ttl != null) {
      return row.usedMillis() + ttl * 1100 - clockMillis;
    }
    return expiresAt == null ? Long.MAX_VALUE : expiresAt - wallMillis;
  }

  /** Returns the write that records a read, or null if the stream needs none now. */
  public @Nullable StreamFrame renew(StreamRow row) {
    Long ttl = row.settings().ttlSeconds();
    if (ttl == null || row.gone() || clockMillis - row.usedMillis() <= ttl * 50) {
      return null;
    }
    StreamFrame frame = new StreamFrame(nextSequence);
    frame.update(row, new RowChange(false, null, null, clockMillis, null));
    return frame;
  }

  /**
   * Deletes a stream. One with forks stays as gone. The last fork of a gone source takes the source
   * with it, and so on. A row can take 600 KB, so on a tight disk only the last fork of a source
   * writes its row.
   */
  public Write delete(StreamRow row) {
    StreamFrame frame = new StreamFrame(nextSequence);
    StreamRow next = row.asGone();
    while (next != null && next.isUnused() && frame.size() < MAX_DELETIONS_PER_FRAME) {
      frame.delete(next.name());
      Fork fork = next.settings().fork();
      StreamRow source = fork == null ? null : rows.apply(fork.source());
      next = source == null || frame.rows().containsKey(source.name()) ? null : release(source);
    }
    if (next != null
        && frame.size() > 0
        && (next.isUnused() || (isDiskTight && next.forks() > 0))) {
      frame.recount(next);
    } else if (next != null) {
      frame.rewrite(next);
    }
    return new Write(frame, new StreamOutcome.Deleted(), 0);
  }

  /** Returns the write that gives the tables a source's true count of forks. */
  public StreamFrame correct(StreamRow source) {
    if (source.isUnused()) {
      return delete(source).frame();
    }
    StreamFrame frame = new StreamFrame(nextSequence);
    frame.rewrite(source);
    return frame;
  }

  private static StreamRow release(StreamRow source) {
    return source.withForks(Math.max(0, source.forks() - 1));
  }

  /** Answers the creation of a stream whose name is taken. */
  private StreamOutcome compare(StreamRow row, Create create) {
    if (row.gone()) {
      return new Conflict("the stream was deleted, but keeps its name while it has forks");
    }
    StreamSettings has = row.settings();
    if (!isSameFork(has.fork(), create.fork())) {
      return new Conflict("the stream exists with another source, or another position in it");
    }
    StreamRow source = create.fork() == null ? null : rows.apply(create.fork().source());
    StreamSettings wants = settings(create, source, has.fork());
    if (!isSameType(has.contentType(), wants.contentType())) {
      return new Conflict("the stream exists with the content type " + has.contentType());
    }
    // the lifetime of the source, or that of the fork, may have changed since the fork inherited it
    boolean inheritsLifetime = create.fork() != null && !create.hasExpiry();
    if (!inheritsLifetime
        && !has.equals(has.withLifetime(create.ttlSeconds(), create.expiresAtMillis()))) {
      return new Conflict("the stream exists with another Stream-TTL or Stream-Expires-At");
    }
    if (has.trimmedWithLog() != wants.trimmedWithLog()) {
      return new Conflict("the stream exists with another Replog-Retention");
    }
    if (!has.caps().equals(wants.caps()) || !create.caps().isPartOf(has.caps())) {
      return new Conflict("the stream exists with other caps, and caps never change");
    }
    return row.closed() == create.closed()
        ? new Created(false, has.contentType(), row.end(), row.closed(), has.caps())
        : new Conflict("the stream exists, and is " + (row.closed() ? "closed" : "open"));
  }

  /** A repeated request without an offset matches, although the source may have grown since. */
  private static boolean isSameFork(@Nullable Fork has, @Nullable ForkOf wants) {
    if (has == null || wants == null) {
      return has == null && wants == null;
    }
    Offset offset = requireNonNullElse(wants.offset(), has.offset());
    return has.source().equals(wants.source())
        && has.subOffset() == wants.subOffset()
        && isSameOffset(offset, has.offset());
  }

  /** An empty stream's end has a sum, and the beginning of every stream has none. */
  public static boolean isSameOffset(Offset one, Offset other) {
    return one.equals(other)
        || (one.n() == other.n()
            && (one.equals(Offset.BEGINNING) || other.equals(Offset.BEGINNING)));
  }

  private Decision create(String name, Create create, @Nullable OffsetCheck check) {
    ForkOf of = create.fork();
    if (of == null) {
      StreamRow row = newRow(name, settings(create, null, null), null);
      return fill(new StreamFrame(nextSequence), row, StreamBody.EMPTY, create.body(), create);
    }
    StreamRow source = rows.apply(of.source());
    if (source == null) {
      return new Answer(new StreamOutcome.SourceNotFound(of.source()));
    }
    if (source.gone()) {
      return new Answer(new Conflict("the source of the fork was deleted"));
    }
    String type = source.settings().contentType();
    if (create.contentType() != null
        && (!isSameType(create.contentType(), type)
            || TextForms.relabels(create.contentType(), type))) {
      return new Answer(new StreamOutcome.WrongContentType(type));
    }
    if (!create.caps().isPartOf(source.settings().caps())) {
      return new Answer(
          new StreamOutcome.Invalid(
              "a fork inherits the caps of its source; leave out the Replog-Max headers"));
    }
    if (check == null || check.source().id() != source.id()) {
      return new ReadSource(source);
    }
    if (!(check instanceof OffsetCheck.ForkStart(_, Links.ForkPoint point, StreamBody body))) {
      return new Answer(((OffsetCheck.Refused) check).outcome());
    }
    // the floor may have risen since the check, and compaction may have dropped what it hides
    Tail tail = point.tail();
    if (of.offset() == null && source.forgets()) {
      tail = source.tail();
    } else if (source.floor().hides(tail.end().n() + 1, point.bytesWithNext())) {
      return new Answer(new Conflict(Links.FORGOTTEN));
    }
    Fork fork = new Fork(of.source(), tail.end(), of.subOffset());
    StreamRow row = newRow(name, settings(create, source, fork), tail).withFloorOf(source);
    StreamFrame frame = new StreamFrame(nextSequence);
    frame.state(source.withForks(source.forks() + 1));
    return fill(frame, row, point.partial(), body, create);
  }

  /** A fork inherits the content type and the expiry that its request leaves open. */
  private static StreamSettings settings(
      Create create, @Nullable StreamRow source, @Nullable Fork fork) {
    StreamSettings base = source == null ? StreamSettings.of(DEFAULT_TYPE) : source.settings();
    boolean hasExpiry = create.hasExpiry();
    return new StreamSettings(
        requireNonNullElse(create.contentType(), base.contentType()),
        hasExpiry ? create.ttlSeconds() : base.ttlSeconds(),
        hasExpiry ? create.expiresAtMillis() : base.expiresAtMillis(),
        create.trimmedWithLog() || base.trimmedWithLog(),
        fork,
        source == null ? create.caps() : base.caps());
  }

  private StreamRow newRow(String name, StreamSettings settings, @Nullable Tail inherited) {
    return StreamRow.of(name, ids.getAsInt(), settings, inherited, used(settings));
  }

  private static Write fill(
      StreamFrame frame, StreamRow empty, StreamBody partial, StreamBody body, Create create) {
    StreamRow row = frame.create(empty);
    if (!partial.isEmpty()) {
      row = frame.append(row, partial, RowChange.NONE);
    }
    if (!body.isEmpty() || create.closed()) {
      row = change(frame, row, body, new RowChange(create.closed(), null, null, 0, null), null);
    }
    Created created =
        new Created(
            true, row.settings().contentType(), row.end(), row.closed(), row.settings().caps());
    return new Write(frame, created, row.memoryBytes());
  }

  /** Writes one frame or none, so a refused append leaves no empty stream. */
  private Decision createAndAppend(String name, Create create, Append append) {
    StreamFrame frame = new StreamFrame(nextSequence);
    StreamRow row = frame.create(newRow(name, settings(create, null, null), null));
    return switch (append(frame, row, append)) {
      case Write(_, StreamOutcome outcome, long addedBytes, AppendDigest digest) ->
          new Write(frame, outcome, row.memoryBytes() + addedBytes, digest);
      case Answer(StreamOutcome.WrongOffset _) ->
          new Answer(new StreamOutcome.WrongOffset(Offset.BEGINNING));
      case Decision refusal -> refusal;
    };
  }

  /**
   * Checks closure, content type, producer, {@code If-Match}, {@code Stream-Seq} and the stated
   * settings, in this order.
   */
  private Decision append(StreamFrame frame, StreamRow row, Append append) {
    Producer producer = append.producer();
    Producer known = producer == null ? null : row.producer(producer.id());
    boolean isAtEnd = append.ifMatch() == null || isSameOffset(append.ifMatch(), row.end());
    if (row.closed()) {
      boolean isRepeated =
          producer == null ? append.body().isEmpty() && isAtEnd : producer.equals(known);
      String conflict = append.stated().conflictWith(row.settings());
      if (isRepeated && producer == null && conflict != null) {
        return new Answer(new StreamOutcome.Invalid(conflict));
      }
      return new Answer(
          isRepeated
              ? new Appended(true, row.end(), true, known, row.id())
              : new StreamOutcome.Closed(row.end()));
    }
    String type = row.settings().contentType();
    if (!append.body().isEmpty() && !isSameType(requireNonNull(append.contentType()), type)) {
      return new Answer(new StreamOutcome.WrongContentType(type));
    }
    StreamBody body = append.text() == null ? append.body() : append.text().bodyFor(type);
    if (body == null) {
      return new Answer(new Conflict(requireNonNull(append.text()).whyNotFor(type)));
    }
    StreamOutcome answer = producer == null ? null : checkProducer(row, producer, known);
    if (answer != null) {
      return new Answer(answer);
    }
    AppendDigest digest = null;
    if (producer != null && (!append.close() || producer.isMarked())) {
      switch (repetitions.find(row, producer, body)) {
        case Repetitions.Unseen unseen -> digest = unseen.digest();
        case Repetitions.Repeated(boolean isProducersLast) -> {
          return repeat(row, producer, isProducersLast);
        }
        case Repetitions.Deleted() -> {
          return new Answer(new StreamOutcome.Repeated(Offset.BEGINNING));
        }
      }
    }
    if (!isAtEnd) {
      return new Answer(new StreamOutcome.WrongOffset(row.end()));
    }
    String seq = append.seq();
    if (seq != null && row.seq() != null && !isAbove(seq, row.seq())) {
      return new Answer(new StreamOutcome.StaleSeq(row.seq()));
    }
    String conflict = append.stated().conflictWith(row.settings());
    if (conflict != null) {
      return new Answer(new StreamOutcome.Invalid(conflict));
    }
    RowChange change = new RowChange(append.close(), producer, seq, used(row.settings()), null);
    StreamRow after = change(frame, row, body, change, append.trace());
    return new Write(
        frame,
        new Appended(false, after.end(), after.closed(), producer, row.id()),
        growth(row, after, producer != null && known == null),
        digest);
  }

  /**
   * Answers the repeated number 0 of a forgotten producer, and restores the producer, so that its
   * number 1 fits. If it has stored number 1 already, it stays forgotten: the row would take a
   * repetition of that number for new. A full table must not refuse an append that it has.
   */
  private Decision repeat(StreamRow row, Producer producer, boolean isProducersLast) {
    Appended duplicate = new Appended(true, row.end(), false, producer, row.id());
    if (!isProducersLast) {
      return new Answer(duplicate);
    }
    StreamFrame frame = new StreamFrame(nextSequence);
    frame.update(row, new RowChange(false, producer, null, used(row.settings()), null));
    return new Write(frame, duplicate, 0);
  }

  private Decision storeReader(StreamRow row, StoreReader request, @Nullable OffsetCheck check) {
    Offset stored = null;
    for (StreamRow.Reader reader : row.readers()) {
      stored = reader.name().equals(request.reader()) ? reader.offset() : stored;
    }
    Offset position = requireNonNullElse(stored, Offset.BEGINNING);
    if (request.ifMatch() != null && !isSameOffset(request.ifMatch(), position)) {
      return new Answer(new StreamOutcome.WrongOffset(position));
    }
    Offset offset = request.offset();
    boolean stays = Objects.equals(offset, stored);
    if (stays && row.job(request.reader()).equals(JobState.NONE)) {
      return new Answer(new StreamOutcome.ReaderStored());
    }
    if (stored == null && row.readers().size() >= StoreReader.MAX_READERS) {
      return new Answer(TOO_MANY_READERS);
    }
    if (offset != null && !stays && !offset.equals(row.end()) && !offset.equals(Offset.BEGINNING)) {
      if (check == null || check.source().id() != row.id()) {
        return new ReadSource(row);
      }
      if (check instanceof OffsetCheck.Refused refused) {
        return new Answer(refused.outcome());
      }
    }
    StreamFrame frame = new StreamFrame(nextSequence);
    StreamRow.Reader reader = new StreamRow.Reader(request.reader(), offset);
    StreamRow after =
        frame.update(row, new RowChange(false, null, null, used(row.settings()), reader));
    return new Write(frame, new StreamOutcome.ReaderStored(), growth(row, after, stored == null));
  }

  private Decision storeJob(StreamRow row, StoreJob request) {
    Offset position = row.position(request.reader());
    if (row.id() != request.streamId() || position.n() != request.from()) {
      return new Answer(new StreamOutcome.WrongOffset(position));
    }
    JobState job = request.change().apply(row.job(request.reader()));
    Long expiresAt = row.settings().expiresAtMillis();
    if (job.equals(row.job(request.reader()))) {
      return new Answer(new StreamOutcome.ReaderStored());
    }
    if (job.hold() == JobState.Hold.DEFERRED
        && expiresAt != null
        && job.untilMillis() >= expiresAt) {
      return new Answer(
          new Conflict("the stream's Stream-Expires-At would delete the job before its time"));
    }
    StreamFrame frame = new StreamFrame(nextSequence);
    var reader = new StreamRow.Reader(request.reader(), position, job);
    StreamRow after =
        frame.update(row, new RowChange(false, null, null, used(row.settings()), reader));
    return after.readers().size() > StoreReader.MAX_READERS
        ? new Answer(TOO_MANY_READERS)
        : new Write(frame, new StreamOutcome.ReaderStored(), growth(row, after, job.isInWork()));
  }

  private Decision cut(StreamRow row, Offset at, @Nullable OffsetCheck check) {
    if (at.equals(Offset.BEGINNING) || at.n() < row.floor().n()) {
      return new Answer(new StreamOutcome.Cut());
    }
    if (check == null || check.source().id() != row.id()) {
      return new ReadSource(row);
    }
    if (!(check instanceof OffsetCheck.CutAt(_, Floor floor))) {
      return new Answer(((OffsetCheck.Refused) check).outcome());
    }
    if (row.floor().hides(floor.n(), floor.bytes())) {
      return new Answer(new StreamOutcome.Cut());
    }
    StreamFrame frame = new StreamFrame(nextSequence);
    frame.update(row, RowChange.cutAt(floor, used(row.settings())));
    return new Write(frame, new StreamOutcome.Cut(), 0);
  }

  /**
   * Writes a TTL that the stream has already as a use, so that it begins anew also for the next
   * master. The few bytes of a lifetime do not count as growth: a full table needs expiries.
   */
  private Decision setLifetime(StreamRow row, SetLifetime request) {
    if (request.ifMatch() != null && !isSameOffset(request.ifMatch(), row.end())) {
      return new Answer(new StreamOutcome.WrongOffset(row.end()));
    }
    StreamOutcome outcome = new StreamOutcome.LifetimeSet(row.end(), row.closed());
    StreamSettings settings =
        row.settings().withLifetime(request.ttlSeconds(), request.expiresAtMillis());
    StreamFrame frame = new StreamFrame(nextSequence);
    if (!settings.equals(row.settings())) {
      frame.state(row.withSettings(settings, used(settings)));
    } else if (settings.ttlSeconds() != null) {
      frame.update(row, new RowChange(false, null, null, clockMillis, null));
    } else {
      return new Answer(outcome);
    }
    return new Write(frame, outcome, 0);
  }

  /** Counts only what a client chooses. Most appends add nothing, and need no encoded row. */
  private static long growth(StreamRow before, StreamRow after, boolean addsMember) {
    boolean hasLongerSeq = utf8(after.seq()).length > utf8(before.seq()).length;
    boolean addsCohort = after.front().cohorts().size() > before.front().cohorts().size();
    return addsMember || hasLongerSeq || addsCohort
        ? Math.max(0, after.memoryBytes() - before.memoryBytes())
        : 0;
  }

  /** Returns null if the request is the producer's next one. */
  private static @Nullable StreamOutcome checkProducer(
      StreamRow row, Producer producer, @Nullable Producer known) {
    if (known != null && producer.epoch() < known.epoch()) {
      return new StreamOutcome.StaleEpoch(known.epoch());
    }
    if (known != null && producer.epoch() > known.epoch()) {
      return producer.seq() == 0
          ? null
          : new StreamOutcome.Invalid("a new Producer-Epoch must begin with Producer-Seq 0");
    }
    long expected = known == null ? 0 : known.seq() + 1;
    if (producer.seq() < expected) {
      return new Appended(true, row.end(), false, known, row.id());
    }
    return producer.seq() == expected
        ? null
        : new StreamOutcome.ProducerGap(expected, producer.seq());
  }

  private static StreamRow change(
      StreamFrame frame, StreamRow row, StreamBody body, RowChange change, @Nullable String trace) {
    return body.isEmpty() ? frame.update(row, change) : frame.append(row, body, change, trace);
  }

  private long used(StreamSettings settings) {
    return settings.ttlSeconds() == null && settings.caps().seconds() == 0 ? 0 : clockMillis;
  }

  private static boolean isSameType(String one, String other) {
    return one.equals(other)
        || StreamSettings.mediaType(one).equals(StreamSettings.mediaType(other));
  }

  private static boolean isAbove(String seq, String last) {
    return Arrays.compareUnsigned(utf8(seq), utf8(last)) > 0;
  }

  private static byte[] utf8(@Nullable String text) {
    return requireNonNullElse(text, "").getBytes(UTF_8);
  }
}
