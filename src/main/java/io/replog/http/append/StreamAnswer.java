package io.replog.http.append;

import io.micronaut.http.MutableHttpResponse;
import io.replog.core.AppendOutcome;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Producer;
import io.replog.core.stream.Receipt;
import io.replog.core.stream.StreamOutcome;
import io.replog.core.stream.StreamRequest;
import io.replog.http.append.AppendMetrics.Outcome;
import io.replog.node.api.Node;
import org.jspecify.annotations.Nullable;

/**
 * What the response to a write needs of its request. It keeps no data in memory.
 *
 * @param position the offset that the write stores for a reader, or null
 */
record StreamAnswer(
    String name,
    boolean hasData,
    boolean isOfReader,
    @Nullable Producer producer,
    @Nullable Offset position) {
  static StreamAnswer to(StreamRequest request) {
    return new StreamAnswer(
        request.name(),
        !request.action().body().isEmpty(),
        request.action() instanceof StreamRequest.StoreReader,
        request.action() instanceof StreamRequest.Append append ? append.producer() : null,
        request.action() instanceof StreamRequest.StoreReader reader ? reader.offset() : null);
  }

  boolean isOfProducer() {
    return producer != null;
  }

  /** Counts an outcome, and returns the response to it. */
  MutableHttpResponse<?> respond(StreamOutcome outcome, Node node, Measurement measurement) {
    switch (outcome) {
      case StreamOutcome.Failed(AppendOutcome cause) -> measurement.finish(cause);
      case StreamOutcome.Created created ->
          measurement.finish(created.isNew() ? Outcome.SATISFIED : Outcome.REPLAYED);
      case StreamOutcome.Appended appended ->
          measurement.finish(appended.isDuplicate() ? Outcome.REPLAYED : Outcome.SATISFIED);
      case StreamOutcome.Repeated _ -> measurement.finish(Outcome.REPLAYED);
      case StreamOutcome.Deleted _,
          StreamOutcome.Cut _,
          StreamOutcome.ReaderStored _,
          StreamOutcome.LifetimeSet _ ->
          measurement.finish(Outcome.SATISFIED);
      default -> measurement.finish(Outcome.REFUSED);
    }
    MutableHttpResponse<?> response =
        isOfProducer() && outcome instanceof StreamOutcome.Disabled
            ? StreamResponses.disabledForProducer()
            : StreamResponses.of(name, outcome, hasData, isOfReader);
    if (outcome instanceof StreamOutcome.Appended appended && appended.producer() != null) {
      Receipt receipt =
          new Receipt(appended.streamId(), node.cluster().history(), appended.producer());
      response.header(Receipt.HEADER, receipt.toString());
    } else if (outcome instanceof StreamOutcome.Repeated && producer != null) {
      // the append's stream is gone, so the receipt names no stream, and its check reports a loss
      response.header(
          Receipt.HEADER, new Receipt(0, node.cluster().history(), producer).toString());
    }
    return response;
  }
}
