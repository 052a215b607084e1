package io.replog.http.read;

import io.micronaut.http.HttpRequest;
import io.replog.config.Spelling;
import io.replog.core.Cursor;
import io.replog.core.ReadConcern;
import io.replog.core.Show;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.QueryParameters;
import io.replog.node.read.ReadQuery;
import io.replog.node.read.ReadQuery.Shown;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses the parameters of {@code GET /messages} into a {@link ReadQuery}. */
public final class ReadParameters {
  private static final List<String> PARAMETERS =
      List.of(
          "from", "after", "since", "last", "limit", "concern", "wait", "atLeast", "sparse",
          "show");
  private static final List<String> TAIL_PARAMETERS =
      List.of("from", "after", "since", "last", "limit", "concern", "sparse", "show");
  private static final String LAST_EVENT_ID = "Last-Event-ID";

  private ReadParameters() {}

  /**
   * Parses the query of a list.
   *
   * @param mayReadRaw whether the client may read the text of the entries of streams
   * @param commits false on a node without a cluster, whose entries are never committed
   */
  public static ReadQuery ofList(HttpRequest<?> request, boolean mayReadRaw, boolean commits) {
    QueryParameters query = QueryParameters.of(request, PARAMETERS);
    boolean isByNumber = commits && isByNumber(query);
    Cursor after = after(query);
    return new ReadQuery(
        after == null ? from(query) : after.sequence() + 1,
        query.wholeNumber("limit", 1, Long.MAX_VALUE, Long.MAX_VALUE),
        concern(query, List.of(ReadConcern.values()), isByNumber),
        query.maxWait("wait", 0),
        query.has("atLeast") ? query.wholeNumber("atLeast", 1, Long.MAX_VALUE, 1) : null,
        after,
        since(query),
        last(query),
        isSparse(query),
        shown(query, mayReadRaw),
        isByNumber && !query.has("concern"));
  }

  /**
   * Parses the query of a live stream. The header {@code Last-Event-ID} of a client that reconnects
   * overrides the position in the query.
   */
  public static ReadQuery ofTail(HttpRequest<?> request, boolean mayReadRaw) {
    QueryParameters query = QueryParameters.of(request, TAIL_PARAMETERS);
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
              : ReadQuery.FROM_START;
    }
    return new ReadQuery(
        after == null ? from : after.sequence() + 1,
        query.wholeNumber("limit", 1, Long.MAX_VALUE, Long.MAX_VALUE),
        concern(query, List.of(ReadConcern.LOCAL, ReadConcern.MAJORITY), isByNumber(query)),
        Duration.ZERO,
        null,
        after,
        since,
        last,
        isSparse(query),
        shown(query, mayReadRaw),
        false);
  }

  /** Parses the parameter {@code show}. */
  public static Show show(QueryParameters query) {
    String text = query.text("show");
    if (text == null) {
      return Show.MESSAGES;
    }
    return Stream.of(Show.values())
        .filter(show -> show.name().equalsIgnoreCase(text))
        .findFirst()
        .orElseThrow(
            () -> ProblemException.invalid("parameter \"show\" must be entries or messages"));
  }

  private static Shown shown(QueryParameters query, boolean mayReadRaw) {
    if (show(query) == Show.MESSAGES) {
      return Shown.MESSAGES;
    }
    return mayReadRaw ? Shown.ENTRIES : Shown.ENTRIES_WITHOUT_TEXT;
  }

  /** Unlike a cursor, a sequence or a time cannot notice a rollback. */
  private static boolean isByNumber(QueryParameters query) {
    return query.has("from") || query.has("since");
  }

  private static boolean isSparse(QueryParameters query) {
    return (query.has("sparse") && query.bool("sparse"))
        || (query.has("show") && show(query) == Show.MESSAGES);
  }

  private static long from(QueryParameters query) {
    return query.wholeNumber("from", 1, Long.MAX_VALUE, ReadQuery.FROM_START);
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

  private static ReadConcern concern(
      QueryParameters query, List<ReadConcern> allowed, boolean isByNumber) {
    String text = query.text("concern");
    if (text == null) {
      return isByNumber ? ReadConcern.MAJORITY : ReadConcern.LOCAL;
    }
    return allowed.stream()
        .filter(concern -> name(concern).equalsIgnoreCase(text))
        .findFirst()
        .orElseThrow(
            () ->
                ProblemException.invalid(
                    "parameter \"concern\" must be one of "
                        + allowed.stream()
                            .map(ReadParameters::name)
                            .collect(Collectors.joining(", "))));
  }

  private static String name(ReadConcern concern) {
    return concern.name().toLowerCase(Locale.ROOT);
  }
}
