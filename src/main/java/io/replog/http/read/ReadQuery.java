package io.replog.http.read;

import io.micronaut.http.HttpRequest;
import io.replog.config.Show;
import io.replog.config.Spelling;
import io.replog.core.Cursor;
import io.replog.core.LogStart;
import io.replog.core.ReadConcern;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.QueryParameters;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The parameters of {@code GET /messages}.
 *
 * @param from first sequence; 0 for the beginning of the log
 * @param limit maximum number of messages; {@link Long#MAX_VALUE} for no limit
 * @param concern which entries the response may show
 * @param maxWait how long to wait for entries that the log does not have yet
 * @param atLeast sequence that the log must have reached for a response; null for none
 * @param after cursor to continue after; null if the client named a sequence
 * @param since time of the first entry, in milliseconds since 1970 UTC; null for none
 * @param last number of entries before the end with which to begin; null for another start
 * @param isSparse whether the read passes over the holes of a compacted log
 * @param showsMessages whether the read also skips the entries of streams and of compaction
 */
public record ReadQuery(
    long from,
    long limit,
    ReadConcern concern,
    Duration maxWait,
    @Nullable Long atLeast,
    @Nullable Cursor after,
    @Nullable Long since,
    @Nullable Long last,
    boolean isSparse,
    boolean showsMessages) {
  private static final long FROM_START = 0;

  /** The query for all messages on this node's disk. */
  public static final ReadQuery ALL_MESSAGES =
      new ReadQuery(
          FROM_START,
          Long.MAX_VALUE,
          ReadConcern.LOCAL,
          Duration.ZERO,
          null,
          null,
          null,
          null,
          true,
          true);

  private static final List<String> PARAMETERS =
      List.of(
          "from", "after", "since", "last", "limit", "concern", "wait", "atLeast", "sparse",
          "show");
  private static final List<String> TAIL_PARAMETERS =
      List.of("from", "after", "since", "last", "limit", "concern", "sparse", "show");
  private static final String LAST_EVENT_ID = "Last-Event-ID";

  /**
   * Parses the query of a list.
   *
   * @param byDefault applies if the query has no {@code show}
   */
  public static ReadQuery ofList(HttpRequest<?> request, Show byDefault) {
    QueryParameters query = QueryParameters.of(request, PARAMETERS);
    boolean showsMessages = show(query, byDefault) == Show.MESSAGES;
    Cursor after = after(query);
    return new ReadQuery(
        after == null ? from(query) : after.sequence() + 1,
        query.wholeNumber("limit", 1, Long.MAX_VALUE, Long.MAX_VALUE),
        concern(query, List.of(ReadConcern.values())),
        query.maxWait("wait", 0),
        query.has("atLeast") ? query.wholeNumber("atLeast", 1, Long.MAX_VALUE, 1) : null,
        after,
        since(query),
        last(query),
        isSparse(query) || showsMessages,
        showsMessages);
  }

  /**
   * Parses the query of a live stream. The header {@code Last-Event-ID} of a client that reconnects
   * overrides the position in the query.
   */
  public static ReadQuery ofTail(HttpRequest<?> request) {
    QueryParameters query = QueryParameters.of(request, TAIL_PARAMETERS);
    boolean showsMessages = show(query, Show.ENTRIES) == Show.MESSAGES;
    Cursor after = after(query);
    long from = from(query);
    Long since = since(query);
    Long last = last(query);
    String lastEventId = request.getHeaders().get(LAST_EVENT_ID);
    if (lastEventId != null && !lastEventId.isEmpty()) {
      since = null;
      last = null;
      after = Cursor.parse(lastEventId);
      from =
          after == null
              ? QueryParameters.parse("header " + LAST_EVENT_ID, lastEventId, 0, Long.MAX_VALUE - 1)
                  + 1
              : FROM_START;
    }
    return new ReadQuery(
        after == null ? from : after.sequence() + 1,
        query.wholeNumber("limit", 1, Long.MAX_VALUE, Long.MAX_VALUE),
        concern(query, List.of(ReadConcern.LOCAL, ReadConcern.MAJORITY)),
        Duration.ZERO,
        null,
        after,
        since,
        last,
        isSparse(query) || showsMessages,
        showsMessages);
  }

  /** Parses the parameter {@code show}. */
  public static Show show(QueryParameters query, Show byDefault) {
    String text = query.text("show");
    if (text == null) {
      return byDefault;
    }
    return Stream.of(Show.values())
        .filter(show -> show.name().equalsIgnoreCase(text))
        .findFirst()
        .orElseThrow(
            () -> ProblemException.invalid("parameter \"show\" must be entries or messages"));
  }

  private static boolean isSparse(QueryParameters query) {
    return query.has("sparse") && query.bool("sparse");
  }

  private static long from(QueryParameters query) {
    return query.wholeNumber("from", 1, Long.MAX_VALUE, FROM_START);
  }

  private static @Nullable Cursor after(QueryParameters query) {
    Cursor after = query.cursor("after");
    if (after != null && query.has("from")) {
      throw ProblemException.invalid("give either \"from\" or \"after\", not both");
    }
    return after;
  }

  private static @Nullable Long since(QueryParameters query) {
    String text = query.text("since");
    if (text == null) {
      return null;
    }
    if (query.has("from") || query.has("after")) {
      throw ProblemException.invalid("give only one of \"from\", \"after\" and \"since\"");
    }
    return Spelling.time(text)
        .orElseThrow(() -> ProblemException.invalid("parameter \"since\" must be " + Spelling.TIME))
        .toEpochMilli();
  }

  private static @Nullable Long last(QueryParameters query) {
    if (!query.has("last")) {
      return null;
    }
    if (query.has("from") || query.has("after") || query.has("since")) {
      throw ProblemException.invalid(
          "give only one of \"from\", \"after\", \"since\" and \"last\"");
    }
    return query.wholeNumber("last", 0, Long.MAX_VALUE, 0);
  }

  boolean lacksStart() {
    return from == FROM_START && since == null;
  }

  /** Returns this query with the actual first sequence instead of 0. */
  ReadQuery startingAt(LogStart start) {
    return at(Math.max(from, start.sequence()), maxWait);
  }

  /** Returns whether the client has asked for entries before a start. */
  boolean beginsBefore(LogStart start) {
    return start.sequence() > 1
        && (since == null
            ? from != FROM_START && from < start.sequence()
            : since <= start.timestampBefore());
  }

  /** Returns a query that waits until an entry with the cursor's sequence is committed. */
  public ReadQuery waitingForCommit(Cursor cursor) {
    return new ReadQuery(
        cursor.sequence(),
        limit,
        ReadConcern.MAJORITY,
        maxWait,
        null,
        cursor,
        since,
        last,
        isSparse,
        showsMessages);
  }

  /**
   * Returns this query with the sequence that a search has found, and the rest of its waiting time.
   */
  public ReadQuery at(long sequence, Duration wait) {
    return new ReadQuery(
        sequence, limit, concern, wait, atLeast, after, since, last, isSparse, showsMessages);
  }

  /** Returns this query without a waiting time. */
  public ReadQuery withoutWaiting() {
    return at(from, Duration.ZERO);
  }

  /**
   * Returns the last sequence of the response.
   *
   * @param lastVisible last sequence that the read concern shows
   */
  public long end(long lastVisible) {
    return limit > lastVisible - from ? lastVisible : from + limit - 1;
  }

  private static ReadConcern concern(QueryParameters query, List<ReadConcern> allowed) {
    String text = query.text("concern");
    if (text == null) {
      return ReadConcern.LOCAL;
    }
    return allowed.stream()
        .filter(concern -> name(concern).equalsIgnoreCase(text))
        .findFirst()
        .orElseThrow(
            () ->
                ProblemException.invalid(
                    "parameter \"concern\" must be one of "
                        + allowed.stream().map(ReadQuery::name).collect(Collectors.joining(", "))));
  }

  private static String name(ReadConcern concern) {
    return concern.name().toLowerCase(Locale.ROOT);
  }
}
