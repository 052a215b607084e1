package io.replog.http.append;

import io.micronaut.http.HttpHeaders;
import io.micronaut.http.HttpStatus;
import io.micronaut.http.MutableHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpMethod;
import io.replog.config.NodeSettings.Appends;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendRequest;
import io.replog.core.Refusal;
import io.replog.core.stream.StreamEntry;
import io.replog.http.forward.ForwardedRequest;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.AppendHeaders;
import io.replog.http.request.ContentType;
import io.replog.http.request.QueryParameters;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/** {@code POST /messages} and {@code POST /}, in every form. */
final class MessageWrite implements Write<AppendOutcome> {
  private static final List<String> FORWARDED_HEADERS =
      List.of(AppendHeaders.IDEMPOTENCY_KEY, AppendHeaders.PREFER, AppendTraces.TRACEPARENT);

  private final Appends defaults;
  private final BiFunction<Appended, Boolean, CompletableFuture<MutableHttpResponse<?>>> withList;
  private final QueryParameters options;
  private final ContentType type;
  private final AppendFormat format;
  private final @Nullable String key;
  private final boolean wantsStatus200;
  private final String preferred;

  /** Known after {@link #parse}. */
  private boolean isBatch;

  /**
   * @param withList makes the response to {@code Prefer: return=representation}
   * @throws ProblemException if the head is not valid
   */
  MessageWrite(
      String target,
      HttpHeaders headers,
      Appends defaults,
      BiFunction<Appended, Boolean, CompletableFuture<MutableHttpResponse<?>>> withList) {
    this.defaults = defaults;
    this.withList = withList;
    this.options = QueryParameters.of(target, AppendBodyReader.PARAMETERS);
    this.type = ContentType.of(headers.get(HttpHeaderNames.CONTENT_TYPE));
    this.format = AppendFormat.of(type, options, CloudEvent.isBinary(headers));
    this.key = AppendHeaders.key(headers.getAll(AppendHeaders.IDEMPOTENCY_KEY));
    this.wantsStatus200 = options.wholeNumber(AppendBodyReader.STATUS, 200, 201, 201) == 200;
    this.preferred = AppendHeaders.preferredReturn(headers);
  }

  @Override
  public @Nullable Parsed<AppendOutcome> parse(
      HttpHeaders headers, byte[] body, @Nullable String token) {
    byte[] text =
        format == AppendFormat.CLOUD_EVENT
            ? CloudEvent.structured(headers, type, body)
            : type.toUtf8(body);
    AppendBody read = AppendBodyReader.read(text, format, options);
    if (isImport() && (key != null || read.key() != null)) {
      throw ProblemException.invalid("import=true takes no idempotency key, but expectedSequence");
    }
    if (read.payloads().isEmpty()) {
      return null;
    }
    isBatch = read.isBatch();
    AppendRequest request = read.request(defaults, isImport() ? StreamEntry.KEY : key, token);
    return new Parsed<>(
        request.payloads().size(),
        request.size(),
        (node, onResult, via, onTaken) -> node.append(request, onResult, via, onTaken),
        () ->
            AppendTraces.withState(
                new ForwardedRequest(
                    HttpMethod.POST,
                    "/messages" + options.encoded(),
                    ForwardedRequest.select(headers, FORWARDED_HEADERS)
                        .set(HttpHeaderNames.CONTENT_TYPE, format.mediaType()),
                    text,
                    request.timeout(),
                    true),
                headers));
  }

  @Override
  public @Nullable Refusal refusal(AppendOutcome outcome) {
    return outcome instanceof AppendOutcome.Refused(Refusal why) ? why : null;
  }

  @Override
  public CompletableFuture<MutableHttpResponse<?>> finish(
      AppendOutcome outcome, Measurement measurement) {
    measurement.finish(outcome);
    if (!(outcome instanceof Appended appended)) {
      return CompletableFuture.completedFuture(OutcomeMapper.response(outcome));
    }
    if (mayRead()) {
      return withList.apply(appended, isBatch);
    }
    return CompletableFuture.completedFuture(
        preferred.equals(AppendHeaders.MINIMAL) && appended.satisfied()
            ? OutcomeMapper.minimal(appended, isBatch)
            : OutcomeMapper.whole(appended, isBatch));
  }

  @Override
  public boolean mayRead() {
    return preferred.equals(AppendHeaders.REPRESENTATION);
  }

  @Override
  public void adapt(MutableHttpResponse<?> response) {
    if (wantsStatus200 && (response.code() == 201 || response.code() == 204)) {
      response.status(HttpStatus.OK);
    }
  }

  /** Returns whether the messages are the entries of stream frames, from an export. */
  boolean isImport() {
    return AppendBodyReader.isImport(options);
  }

  /** Returns whether the body is stored as bytes, even if they look like gzip. */
  boolean isBinary() {
    return format == AppendFormat.CLOUD_EVENT && !CloudEvent.hasText(type);
  }
}
