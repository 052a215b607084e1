package io.replog.http.append;

import io.replog.config.NodeSettings.Appends;
import io.replog.core.AppendRequest;
import io.replog.core.WriteConcern;
import io.replog.http.problem.ProblemException;
import io.replog.http.request.AppendHeaders;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The messages and options of an append request, which {@link AppendBodyReader} has parsed. Options
 * that the client left out are null.
 *
 * @param payloads UTF-8 bytes of the messages
 * @param isBatch whether the body has the form of a batch, even with one message
 * @param concern {@code w}
 * @param journal {@code j}: whether only copies on disk count
 * @param timeout how long the master waits for the write concern
 * @param expectedSequence the sequence that the first message must get
 * @param key the idempotency key of a JSON body
 * @param keys the key of each message of an import's batch, or null for one without; else empty
 */
public record AppendBody(
    List<byte[]> payloads,
    boolean isBatch,
    @Nullable WriteConcern concern,
    @Nullable Boolean journal,
    @Nullable Duration timeout,
    @Nullable Long expectedSequence,
    @Nullable String key,
    List<@Nullable String> keys) {

  /**
   * Returns the request with the defaults for what the client omitted.
   *
   * @param headerKey the idempotency key of the header, null if there is none
   * @throws ProblemException 400, if the body has a key too, or if its keys do not fit the request
   */
  AppendRequest request(Appends defaults, @Nullable String headerKey, @Nullable String token) {
    if (headerKey != null && key != null) {
      throw ProblemException.invalid(
          "the body and the header %s both have a key; give it once"
              .formatted(AppendHeaders.IDEMPOTENCY_KEY));
    }
    if (!keys.isEmpty()) {
      checkKeys(headerKey);
    }
    return new AppendRequest(
        payloads,
        concern == null ? defaults.writeConcern() : concern,
        journal == null ? defaults.journal() : journal,
        timeout,
        expectedSequence,
        headerKey == null ? key : headerKey,
        token,
        keys);
  }

  private void checkKeys(@Nullable String headerKey) {
    if (keys.size() != payloads.size()) {
      throw ProblemException.invalid(
          "\"keys\" has %d elements, but needs one for each of the %d messages"
              .formatted(keys.size(), payloads.size()));
    }
    if (expectedSequence == null) {
      throw ProblemException.invalid("\"keys\" needs expectedSequence");
    }
    if (headerKey != null || key != null) {
      throw ProblemException.invalid(
          "\"keys\" allows neither an idempotency key of the whole request nor import=true");
    }
  }
}
