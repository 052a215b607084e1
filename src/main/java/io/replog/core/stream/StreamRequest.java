package io.replog.core.stream;

import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A change of a stream that has passed every check that does not need the table, also those of
 * {@link StreamSettings#checkContentType}, {@link Producer#checkId} and {@link RowChange#checkSeq}.
 *
 * @param name a valid {@link StreamName}
 * @param timeout how long to wait for a majority, null for no limit
 * @param token name of the client's token, null if clients need no token
 */
public record StreamRequest(
    String name, Action action, @Nullable Duration timeout, @Nullable String token) {

  /** Maximum TTL: 100 years. */
  public static final long MAX_TTL_SECONDS = 100L * 365 * 24 * 3600;

  /** What a request does. */
  public sealed interface Action
      permits Create, Append, StoreReader, StoreJob, Cut, SetLifetime, Delete, Expect, Commit {
    /** Returns the data to append, which may be empty. */
    default StreamBody body() {
      return StreamBody.EMPTY;
    }
  }

  /**
   * Creates a stream, or confirms that it exists like this.
   *
   * @param contentType null for that of the fork's source, or else {@code application/octet-stream}
   * @param body without a content type it is plain bytes, which the master parses if the fork's
   *     source is JSON
   * @param ttlSeconds excludes {@code expiresAtMillis}
   * @param expiresAtMillis since 1970 UTC
   * @param trimmedWithLog true if the stream loses its oldest appends with the log
   * @param mayBeOver whether the lifetime may be over already, as the protocol's {@code PUT} allows
   * @param call null unless the client names it
   */
  public record Create(
      @Nullable String contentType,
      StreamBody body,
      boolean closed,
      @Nullable Long ttlSeconds,
      @Nullable Long expiresAtMillis,
      @Nullable ForkOf fork,
      boolean trimmedWithLog,
      Caps caps,
      boolean mayBeOver,
      @Nullable Call call)
      implements Action {
    /** Creates a stream as the protocol's {@code PUT} does. */
    public Create(
        @Nullable String contentType,
        StreamBody body,
        boolean closed,
        @Nullable Long ttlSeconds,
        @Nullable Long expiresAtMillis,
        @Nullable ForkOf fork,
        boolean trimmedWithLog,
        Caps caps) {
      this(
          contentType,
          body,
          closed,
          ttlSeconds,
          expiresAtMillis,
          fork,
          trimmedWithLog,
          caps,
          true,
          null);
    }

    /** Creates a stream that stays whole, unless its source does not. */
    public Create(
        @Nullable String contentType,
        StreamBody body,
        boolean closed,
        @Nullable Long ttlSeconds,
        @Nullable Long expiresAtMillis,
        @Nullable ForkOf fork) {
      this(contentType, body, closed, ttlSeconds, expiresAtMillis, fork, false, Caps.NONE);
    }

    boolean hasExpiry() {
      return ttlSeconds != null || expiresAtMillis != null;
    }
  }

  /**
   * Appends to a stream, closes it, or both.
   *
   * @param contentType required with a body, and ignored without one
   * @param seq the {@code Stream-Seq}, or null
   * @param ifMatch the offset at which the stream must end, null for any
   * @param text null if the body is the same for every stream of its media type
   * @param create the settings with which the append creates an absent stream, or null
   * @param trace a valid {@link Traceparent}, or null
   */
  public record Append(
      @Nullable String contentType,
      StreamBody body,
      boolean close,
      @Nullable Producer producer,
      @Nullable String seq,
      @Nullable Offset ifMatch,
      @Nullable TextForms text,
      StatedSettings stated,
      @Nullable Create create,
      @Nullable String trace)
      implements Action {
    public Append {
      if (body.isEmpty() ? !close : contentType == null) {
        throw new IllegalArgumentException("an append closes, or has a body with a content type");
      }
    }

    /** Appends a body as it is. */
    public Append(
        @Nullable String contentType,
        StreamBody body,
        boolean close,
        @Nullable Producer producer,
        @Nullable String seq,
        @Nullable Offset ifMatch) {
      this(contentType, body, close, producer, seq, ifMatch, null, StatedSettings.NONE, null, null);
    }

    /** Returns this append, which then also creates an absent stream, in the same frame. */
    public Append creating(Create settings) {
      return new Append(
          contentType, body, close, producer, seq, ifMatch, text, stated, settings, trace);
    }

    /** Returns this append with a {@link Traceparent}, unless that is null or not valid. */
    public Append traced(@Nullable String traceparent) {
      String valid = Traceparent.validOrNull(traceparent);
      return valid == null
          ? this
          : new Append(
              contentType, body, close, producer, seq, ifMatch, text, stated, create, valid);
    }

    /** Appends wherever the stream ends. */
    public Append(
        @Nullable String contentType,
        StreamBody body,
        boolean close,
        @Nullable Producer producer,
        @Nullable String seq) {
      this(contentType, body, close, producer, seq, null);
    }
  }

  /**
   * Stores the position of a reader in a stream.
   *
   * @param offset null to forget the reader
   * @param ifMatch the position that must be stored now, null for any; a new reader is at {@link
   *     Offset#BEGINNING}
   */
  public record StoreReader(String reader, @Nullable Offset offset, @Nullable Offset ifMatch)
      implements Action {
    /** Maximum length of a reader's name in bytes of UTF-8. */
    public static final int MAX_NAME_BYTES = 200;

    /** Maximum number of readers of one stream. */
    public static final int MAX_READERS = 100;

    /**
     * Returns the name, if a reader may have it.
     *
     * @throws IllegalArgumentException with a message for the client
     */
    public static String checkName(String reader) {
      return Utf8.checkLength("a reader's name", reader, MAX_NAME_BYTES);
    }
  }

  /**
   * Changes the attempts and the wait at a reader's position, and never the position itself.
   *
   * @param from the number of appends before the position that the reader must have
   */
  public record StoreJob(String reader, int streamId, long from, UnaryOperator<JobState> change)
      implements Action {}

  /** Changes nothing, and fails unless the stream ends at this offset. For a {@link Commit}. */
  public record Expect(Offset end) implements Action {}

  /** Makes a stream forget the appends before an offset. Its forks keep theirs. */
  public record Cut(Offset offset) implements Action {}

  /**
   * Replaces the TTL or the time of expiry. Without both, the stream no longer expires.
   *
   * @param ttlSeconds excludes {@code expiresAtMillis}
   * @param expiresAtMillis since 1970 UTC
   * @param ifMatch the offset at which the stream must end, null for any
   */
  public record SetLifetime(
      @Nullable Long ttlSeconds, @Nullable Long expiresAtMillis, @Nullable Offset ifMatch)
      implements Action {
    public SetLifetime {
      if (ttlSeconds != null && expiresAtMillis != null) {
        throw new IllegalArgumentException("a stream has a TTL or a time of expiry, not both");
      }
    }
  }

  /**
   * Deletes a stream.
   *
   * @param ifMatch the offset at which the stream must end, null for any
   */
  public record Delete(@Nullable Offset ifMatch) implements Action {
    public Delete() {
      this(null);
    }
  }

  /**
   * Where a fork leaves its source.
   *
   * @param offset null for the source's end
   * @param subOffset bytes, or JSON messages, of the append after {@code offset} that the fork has
   */
  public record ForkOf(String source, @Nullable Offset offset, long subOffset) {}

  StreamRequest with(Action other) {
    return new StreamRequest(name, other, timeout, token);
  }

  /** Returns this request. A commit collects its checks, because each position needs one. */
  public StreamRequest withCheck(int part, OffsetCheck check) {
    return action instanceof Commit commit ? with(commit.withCheck(part, check)) : this;
  }

  /** Returns the writes of a commit, or else this request alone. */
  public List<StreamRequest> parts() {
    return action instanceof Commit commit ? commit.writes() : List.of(this);
  }

  /** Returns whether this is a condition, or changes only a reader. */
  public boolean leavesDataAlone() {
    return action instanceof Expect || action instanceof StoreReader || action instanceof StoreJob;
  }

  /** Returns whether the master may have to read the log before it decides. */
  public boolean mayReadLog() {
    if (action instanceof Commit commit) {
      return commit.writes().stream().anyMatch(StreamRequest::mayReadLog);
    }
    return action instanceof StoreReader
        || action instanceof Cut
        || (action instanceof Create create && create.fork() != null);
  }

  /** Returns whether the master may decide later requests first. A cap may await compaction. */
  public boolean mayBeOvertaken() {
    if (action instanceof Commit commit) {
      return commit.writes().stream().anyMatch(StreamRequest::mayBeOvertaken);
    }
    Create create = creation();
    return mayReadLog() || (create != null && !create.caps().isNone());
  }

  /** Returns how the request creates its stream if that is absent, or null. */
  public @Nullable Create creation() {
    return action instanceof Append append
        ? append.create()
        : action instanceof Create create ? create : null;
  }

  /** Returns the call of a write that may create its stream, or null. */
  public @Nullable Call call() {
    Create create = creation();
    return create == null ? null : create.call();
  }

  /** Returns whether the request sets a lifetime that would delete its stream at once. */
  public boolean setsPastLifetime(long wallMillis) {
    if (action instanceof SetLifetime(Long ttlSeconds, Long expiresAtMillis, _)) {
      return isOver(ttlSeconds, expiresAtMillis, wallMillis);
    }
    Create create = creation();
    return create != null
        && !create.mayBeOver()
        && isOver(create.ttlSeconds(), create.expiresAtMillis(), wallMillis);
  }

  private static boolean isOver(
      @Nullable Long ttlSeconds, @Nullable Long expiresAtMillis, long wallMillis) {
    return (ttlSeconds != null && ttlSeconds == 0)
        || (expiresAtMillis != null && expiresAtMillis <= wallMillis);
  }

  /** Returns the size of the stored body in bytes, with that of its conversion. */
  public long size() {
    return action instanceof Append append && append.text() != null
        ? append.text().storedBytes()
        : action.body().storedBytes();
  }
}
