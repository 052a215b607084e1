package io.replog.http.append;

import static io.replog.http.append.StreamRequestReader.CLOSED;
import static io.replog.http.append.StreamRequestReader.PRODUCER_EPOCH;
import static io.replog.http.append.StreamRequestReader.PRODUCER_SEQ;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpResponse;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.replog.core.AppendOutcome;
import io.replog.core.stream.Caps;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.StreamOutcome;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.request.CapHeaders;
import io.replog.http.request.StreamPath;

/** Maps the outcome of a write to a stream to the response of the Durable Streams protocol. */
public final class StreamResponses {
  static final String NEXT_OFFSET = "Stream-Next-Offset";
  static final String EXPECTED_SEQ = "Producer-Expected-Seq";
  static final String RECEIVED_SEQ = "Producer-Received-Seq";
  private static final String DISABLED = "replog.streams.enabled is false on the active master";

  private StreamResponses() {}

  /**
   * Returns the response. Its body is a byte array or null.
   *
   * @param hasData false for a request that only closes the stream
   */
  public static MutableHttpResponse<?> of(
      String name, StreamOutcome outcome, boolean hasData, boolean isOfReader) {
    return switch (outcome) {
      case StreamOutcome.Created(
              boolean isNew,
              String type,
              Offset next,
              boolean closed,
              Caps caps) ->
          CapHeaders.echo(
                  caps,
                  withEnd(
                      HttpResponse.status(isNew ? HttpStatus.CREATED : HttpStatus.OK),
                      next,
                      closed))
              .header(HttpHeaders.CONTENT_TYPE, type);
      case StreamOutcome.Appended appended -> appended(appended, hasData);
      case StreamOutcome.Deleted(), StreamOutcome.Cut(), StreamOutcome.ReaderStored() ->
          HttpResponse.noContent();
      case StreamOutcome.Repeated(Offset next) ->
          HttpResponse.noContent()
              .header(NEXT_OFFSET, next.equals(Offset.BEGINNING) ? "-1" : next.toString());
      case StreamOutcome.Committed _, StreamOutcome.CommitRefused _ ->
          throw new IllegalArgumentException("a commit has a response for each write");
      case StreamOutcome.LifetimeSet(Offset next, boolean closed) ->
          withEnd(HttpResponse.noContent(), next, closed);
      case StreamOutcome.NotFound() ->
          Problem.notFound("there is no stream " + StreamPath.of(name) + "; PUT creates it")
              .response();
      case StreamOutcome.Gone() ->
          problem(Kind.GONE, "the stream is deleted, and keeps its name while it has forks");
      case StreamOutcome.Closed(Offset next) ->
          withEnd(problem(Kind.CONFLICT, "the stream is closed"), next, true);
      case StreamOutcome.WrongContentType(String expected) ->
          problem(Kind.CONFLICT, "the Content-Type must be that of the stream, " + expected);
      case StreamOutcome.WrongOffset(Offset actual) -> wrongOffset(actual, isOfReader);
      case StreamOutcome.Conflict(String why) -> problem(Kind.CONFLICT, why);
      case StreamOutcome.StaleSeq(String last) ->
          problem(Kind.CONFLICT, "Stream-Seq must sort after the stream's last one, " + last);
      case StreamOutcome.StaleEpoch(long current) ->
          problem(Kind.PRODUCER_FENCED, "this producer has written with the epoch " + current)
              .header(PRODUCER_EPOCH, Long.toString(current));
      case StreamOutcome.ProducerGap(long expected, long received) ->
          problem(Kind.CONFLICT, "the next Producer-Seq is " + expected + ", not " + received)
              .header(EXPECTED_SEQ, Long.toString(expected))
              .header(RECEIVED_SEQ, Long.toString(received));
      case StreamOutcome.SourceNotFound(String source) ->
          problem(Kind.NOT_FOUND, "there is no stream " + StreamPath.of(source) + " to fork");
      case StreamOutcome.Invalid(String why) -> problem(Kind.INVALID_REQUEST, why);
      case StreamOutcome.TableFull(long limit, boolean isMostlyProducers) ->
          new Problem(
                  Kind.DISK_FULL,
                  "the streams and their producers use all of replog.streams.memory; delete"
                      + " streams, or raise it on every node"
                      + (isMostlyProducers
                          ? ". Producers and keys take most of it: set or lower"
                              + " replog.streams.producer-age, so that the master forgets idle ones"
                          : ""))
              .with("limit", limit)
              .response();
      case StreamOutcome.Disabled() -> problem(Kind.FORBIDDEN, DISABLED);
      case StreamOutcome.Failed(AppendOutcome.Unknown _) ->
          problem(
              Kind.UNKNOWN_OUTCOME,
              "the wait for a majority has ended, and the stream may have the write; only an append"
                  + " with producer headers or If-Match is safe to repeat");
      case StreamOutcome.Failed(AppendOutcome cause) -> OutcomeMapper.response(cause);
    };
  }

  /** A producer would take 403 for an old epoch, and try higher ones without end. */
  static MutableHttpResponse<?> disabledForProducer() {
    return problem(Kind.METHOD_NOT_ALLOWED, DISABLED).header(HttpHeaders.ALLOW, "GET, HEAD");
  }

  /** A producer tells new data (200) from a duplicate (204). */
  private static MutableHttpResponse<?> appended(StreamOutcome.Appended appended, boolean hasData) {
    Producer producer = appended.producer();
    boolean isNew = producer != null && hasData && !appended.isDuplicate();
    MutableHttpResponse<?> response = isNew ? HttpResponse.ok() : HttpResponse.noContent();
    if (producer != null) {
      response
          .header(PRODUCER_EPOCH, Long.toString(producer.epoch()))
          .header(PRODUCER_SEQ, Long.toString(producer.seq()));
    }
    return withEnd(response, appended.next(), appended.closed());
  }

  private static MutableHttpResponse<?> wrongOffset(Offset actual, boolean isOfReader) {
    String detail = (isOfReader ? "the reader is at " : "the stream ends at ") + actual;
    var response = new Problem(Kind.OFFSET_MISMATCH, detail).with("offset", actual).response();
    return isOfReader ? response : withEnd(response, actual, false);
  }

  private static MutableHttpResponse<?> withEnd(
      MutableHttpResponse<?> response, Offset next, boolean isClosed) {
    response.header(NEXT_OFFSET, next.toString());
    return isClosed ? response.header(CLOSED, "true") : response;
  }

  private static MutableHttpResponse<?> problem(Kind kind, String detail) {
    return new Problem(kind, detail).response();
  }
}
