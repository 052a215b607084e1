package io.replog.http.append;

import io.micronaut.core.convert.ConversionService;
import io.micronaut.http.HttpHeaders;
import io.micronaut.http.MutableHttpResponse;
import io.micronaut.http.netty.NettyMutableHttpResponse;
import io.netty.handler.codec.http.DefaultHttpHeadersFactory;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.util.AsciiString;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendOutcome.Injected;
import io.replog.core.AppendOutcome.Refused;
import io.replog.core.AppendOutcome.Unknown;
import io.replog.core.Refusal;
import io.replog.core.Refusal.BadImport;
import io.replog.core.Refusal.DiskFailed;
import io.replog.core.Refusal.DiskFull;
import io.replog.core.Refusal.KeyReused;
import io.replog.core.Refusal.NoEvidence;
import io.replog.core.Refusal.NoQuorum;
import io.replog.core.Refusal.NotActive;
import io.replog.core.Refusal.NotMaster;
import io.replog.core.Refusal.Overloaded;
import io.replog.core.Refusal.RateExceeded;
import io.replog.core.Refusal.SequenceMismatch;
import io.replog.core.Refusal.TooManyCopies;
import io.replog.http.problem.Problem;
import io.replog.http.problem.Problem.Kind;
import io.replog.http.request.AppendHeaders;
import io.replog.http.response.AppendedJson;

/** Maps the outcome of an append to an HTTP response. */
final class OutcomeMapper {
  private static final String REPLAYED = "Idempotent-Replayed";

  // Netty copies an AsciiString as a whole, and a String character by character.
  private static final AsciiString LOCATION = AsciiString.cached(HttpHeaders.LOCATION);
  private static final AsciiString CONTENT_TYPE = AsciiString.cached(HttpHeaders.CONTENT_TYPE);

  /** No text of a client gets into these headers. */
  private static final DefaultHttpHeadersFactory HEADERS =
      DefaultHttpHeadersFactory.headersFactory().withValidation(false);

  private OutcomeMapper() {}

  /** Returns the response to an append. Its body is a byte array. */
  static MutableHttpResponse<?> response(AppendOutcome outcome) {
    return switch (outcome) {
      case Appended appended -> whole(appended, false);
      case Unknown(long sequence, long epoch) ->
          new Problem(
                  Kind.UNKNOWN_OUTCOME,
                  "this node lost its role while the append waited; retry with the same key")
              .with("sequence", sequence)
              .with("epoch", epoch)
              .response();
      case Injected(boolean appended) ->
          new Problem(
                  Kind.INJECTED_FAULT,
                  appended
                      ? "injected failure after the append"
                      : "injected failure before the append")
              .with("appended", appended)
              .response();
      case Refused(NotMaster(var active)) -> Problem.notMaster(active).response();
      case Refused(NotActive(String why)) -> new Problem(Kind.NOT_ACTIVE, why).response();
      case Refused(NoQuorum(int needed, int available, var missing)) ->
          Problem.noQuorum(needed, available, missing).response();
      case Refused(Overloaded(int limit)) -> Problem.overloaded(limit).response();
      case Refused(RateExceeded(long limit)) ->
          new Problem(
                  Kind.OVERLOADED,
                  "this token may append %d bytes a second while other tokens append"
                          .formatted(limit)
                      + " (replog.max-token-bytes-per-second)")
              .with("limit", limit)
              .response();
      case Refused(DiskFull(String detail)) -> new Problem(Kind.DISK_FULL, detail).response();
      case Refused(DiskFailed(String detail)) -> new Problem(Kind.DISK_FAILED, detail).response();
      case Refused(SequenceMismatch(long expected, long next)) ->
          new Problem(
                  Kind.SEQUENCE_MISMATCH,
                  "the next sequence is %d, not %d".formatted(next, expected))
              .with("expectedSequence", expected)
              .with("nextSequence", next)
              .response();
      case Refused(KeyReused(String key, long sequence)) ->
          new Problem(
                  Kind.KEY_REUSED, "this key belongs to another message, at sequence " + sequence)
              .with("key", key)
              .with("sequence", sequence)
              .response();
      case Refused(Refusal.KeysReused(var indexes)) ->
          new Problem(Kind.KEY_REUSED, indexes.size() + " of the keys belong to earlier messages")
              .with("indexes", indexes)
              .response();
      case Refused(TooManyCopies(int asked, int declared)) ->
          new Problem(
                  Kind.INVALID_REQUEST,
                  "\"w\" is %d, but there are %d copies; allowed are 1 to %d, \"majority\" and \"all\""
                      .formatted(asked, declared, declared))
              .with("w", asked)
              .with("copies", declared)
              .response();
      case Refused(Refusal.CompactionOff()) -> Problem.compactionOff().response();
      case Refused(BadImport(String why)) -> Problem.invalid(why).response();
      case Refused(NoEvidence(String why)) ->
          Problem.invalid("\"w\" is \"certified\", but " + why).response();
    };
  }

  /** Returns the usual response to a stored append. */
  static MutableHttpResponse<?> whole(Appended appended, boolean isBatch) {
    return appended(appended, AppendedJson.of(appended, isBatch));
  }

  /** Returns the response to {@code Prefer: return=minimal}. */
  static MutableHttpResponse<?> minimal(Appended appended, boolean isBatch) {
    return appended(appended, AppendedJson.minimal(appended, isBatch))
        .header(AppendHeaders.PREFERENCE_APPLIED, AppendHeaders.MINIMAL);
  }

  private static MutableHttpResponse<?> appended(Appended appended, byte[] body) {
    var headers =
        HEADERS
            .newHeaders()
            .add(LOCATION, "/messages/" + appended.firstSequence())
            .add(CONTENT_TYPE, HttpHeaderValues.APPLICATION_JSON);
    if (appended.replayed()) {
      headers.add(REPLAYED, "true");
    }
    return new NettyMutableHttpResponse<>(
        HttpVersion.HTTP_1_1,
        appended.satisfied() ? HttpResponseStatus.CREATED : HttpResponseStatus.ACCEPTED,
        headers,
        body,
        ConversionService.SHARED);
  }
}
