package io.replog.http.stream;

import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.replog.core.stream.Links;
import io.replog.core.stream.Receipt;
import io.replog.http.follow.EventSourceRetry;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.QueryParameters;
import io.replog.http.request.Rfc3339;
import io.replog.http.response.GzipChunks;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * A request to read a stream. The protocol lets clients add parameters, so unknown ones are
 * ignored.
 *
 * @param limit the most appends in a page, or 0 if the client sets no limit
 * @param showsAppends whether the response lists the single appends with their offsets
 * @param minCursor a cursor above the client's, or 0 if the time alone gives one
 * @param receipt null unless the mode is {@link Mode#RECEIPT}
 */
record StreamQuery(
    String name,
    Mode mode,
    Start start,
    long limit,
    boolean showsAppends,
    long minCursor,
    @Nullable Receipt receipt,
    HttpRequest head) {
  private static final String RECEIPT = "replog-receipt";
  private static final String LAST_EVENT_ID = "Last-Event-ID";

  // The protocol's cursor counts these intervals.
  private static final long CURSOR_ORIGIN = Instant.parse("2024-10-09T00:00:00Z").getEpochSecond();
  private static final int CURSOR_SECONDS = 20;
  private static final int MAX_JITTER_SECONDS = 3600;

  enum Mode {
    METADATA,
    /** A producer asks whether the stream has lost its append. */
    RECEIPT,
    PAGE,
    LONG_POLL,
    EVENTS
  }

  static StreamQuery of(String name, QueryStringDecoder target, HttpRequest head) {
    if (head.method().equals(HttpMethod.HEAD)) {
      return new StreamQuery(name, Mode.METADATA, Start.NOW, 0, false, 0, null, head);
    }
    String receipt = parameter(target, RECEIPT);
    if (receipt != null) {
      return ofReceipt(name, receipt, start(target, Mode.PAGE), head);
    }
    Mode mode =
        switch (parameter(target, "live")) {
          case null -> Mode.PAGE;
          case "long-poll" -> Mode.LONG_POLL;
          case "sse" -> Mode.EVENTS;
          default -> throw ProblemException.invalid("parameter \"live\" must be long-poll or sse");
        };
    String lastEventId = mode == Mode.EVENTS ? head.headers().get(LAST_EVENT_ID, "") : "";
    String before = parameter(target, "before");
    Start start =
        before != null
            ? before(target, before)
            : lastEventId.isEmpty()
                ? start(target, mode)
                : Start.parse("header " + LAST_EVENT_ID, lastEventId);
    String limit = parameter(target, "limit");
    return new StreamQuery(
        name,
        mode,
        start,
        limit == null ? 0 : QueryParameters.parse("parameter \"limit\"", limit, 1, Long.MAX_VALUE),
        showsAppends(parameter(target, "show"), mode),
        minCursor(parameter(target, "cursor")),
        null,
        head);
  }

  int maxAppends() {
    return limit == 0 ? Links.PAGE_APPENDS : (int) Math.min(limit, Links.PAGE_APPENDS);
  }

  /** Returns whether a plain read ends with its first page, however near the stream's end is. */
  boolean isOnePage() {
    return limit > 0 || showsAppends || start instanceof Start.Before;
  }

  boolean isLive() {
    return mode == Mode.LONG_POLL || mode == Mode.EVENTS;
  }

  /** Returns the cursor for the client's next request, which no cache can have an answer for. */
  long cursor() {
    return Math.max(minCursor, interval());
  }

  /** Returns whether the client continues an earlier event stream. */
  boolean isReconnect() {
    return !head.headers().get(LAST_EVENT_ID, "").isEmpty();
  }

  boolean isOfEventSource() {
    return mode == Mode.EVENTS && EventSourceRetry.isEventSource(head.headers()::get);
  }

  /**
   * Returns whether the body may be compressed. Live readers share their pages, and each would
   * compress them again. HTTP/1.0 has no chunks, so it needs a body of a known length.
   */
  boolean mayCompress() {
    HttpHeaders headers = head.headers();
    return mode == Mode.PAGE
        && !head.protocolVersion().equals(HttpVersion.HTTP_1_0)
        && headers.contains(HttpHeaderNames.ACCEPT_ENCODING)
        && GzipChunks.isAccepted(headers.getAll(HttpHeaderNames.ACCEPT_ENCODING));
  }

  /** Returns whether the client has the response with this {@code ETag}, or its weak form. */
  boolean knows(String tag) {
    HttpHeaders headers = head.headers();
    return headers.contains(HttpHeaderNames.IF_NONE_MATCH)
        && headers.getAll(HttpHeaderNames.IF_NONE_MATCH).stream()
            .anyMatch(tags -> tags.contains(tag) || tags.equals("*"));
  }

  private static Start start(QueryStringDecoder target, Mode mode) {
    String offset = parameter(target, "offset");
    String last = parameter(target, "last");
    String since = parameter(target, "since");
    if (since != null && last != null) {
      throw ProblemException.invalid("the parameters \"since\" and \"last\" exclude each other");
    }
    // a client keeps the parameters of its URL, and adds -1 at first and then its position
    boolean hasPosition = offset != null && !offset.equals("-1");
    if (last != null && !hasPosition) {
      return new Start.Last(count(last));
    } else if (since != null && !hasPosition) {
      return since(since);
    }
    if (offset == null && mode != Mode.PAGE) {
      throw ProblemException.invalid(
          "a live read needs the parameter \"offset\": -1, now or a value of Stream-Next-Offset");
    }
    return offset == null ? Start.BEGINNING : Start.parse("parameter \"offset\"", offset);
  }

  private static Start before(QueryStringDecoder target, String before) {
    for (String other : List.of("offset", "limit", "live", "since")) {
      if (parameter(target, other) != null) {
        throw ProblemException.invalid(
            "the parameters \"before\" and \"" + other + "\" exclude each other");
      }
    }
    String last = parameter(target, "last");
    if (last == null) {
      throw ProblemException.invalid(
          "the parameter \"before\" needs \"last\" with the number of appends, such as last=50");
    }
    return new Start.Before(count(last), Start.parse("parameter \"before\"", before));
  }

  private static Start since(String time) {
    try {
      return new Start.Since(Rfc3339.millis("parameter \"since\"", time));
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid(String.valueOf(e.getMessage()));
    }
  }

  private static long count(String last) {
    return QueryParameters.parse("parameter \"last\"", last, 0, Long.MAX_VALUE);
  }

  private static boolean showsAppends(@Nullable String show, Mode mode) {
    if (show != null && !show.equals("appends")) {
      throw ProblemException.invalid("parameter \"show\" must be appends");
    } else if (show != null && mode == Mode.EVENTS) {
      throw ProblemException.invalid(
          "show=appends does not work with live=sse; use live=long-poll");
    }
    return show != null;
  }

  private static StreamQuery ofReceipt(String name, String text, Start start, HttpRequest head) {
    if (!(start instanceof Start.At) || start.equals(Start.BEGINNING)) {
      throw ProblemException.invalid(
          "a receipt needs the parameter \"offset\" with the Stream-Next-Offset of its append");
    }
    try {
      return new StreamQuery(name, Mode.RECEIPT, start, 0, false, 0, Receipt.parse(text), head);
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid(
          "parameter \"" + RECEIPT + "\" must be a value of " + Receipt.HEADER);
    }
  }

  private static @Nullable String parameter(QueryStringDecoder target, String name) {
    List<String> values;
    try {
      values = target.parameters().getOrDefault(name, List.of());
    } catch (IllegalArgumentException e) {
      throw ProblemException.invalid("the query is not valid: % needs two hexadecimal digits");
    }
    if (values.size() > 1) {
      throw ProblemException.invalid("parameter \"" + name + "\" must not be repeated");
    }
    return values.isEmpty() ? null : values.getFirst();
  }

  /** A cursor only tells URLs apart, so one that no server has made is no error. */
  private static long minCursor(@Nullable String text) {
    long given = text != null && text.matches("[0-9]{1,18}") ? Long.parseLong(text) : 0;
    return given < interval()
        ? 0
        : given + 1 + ThreadLocalRandom.current().nextInt(MAX_JITTER_SECONDS / CURSOR_SECONDS);
  }

  private static long interval() {
    return (Instant.now().getEpochSecond() - CURSOR_ORIGIN) / CURSOR_SECONDS;
  }
}
