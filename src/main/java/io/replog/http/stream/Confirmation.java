package io.replog.http.stream;

import io.replog.core.stream.StreamRow;
import io.replog.http.problem.Problem;
import io.replog.http.read.Doubts;
import io.replog.http.response.AsyncResponse;
import io.replog.http.response.ClientConnection;
import io.replog.node.read.Doubt;
import io.replog.node.read.ReadIndex;
import jakarta.inject.Singleton;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Looks a stream up through the {@link ReadIndex}, for {@link StreamRead}. */
@Singleton
record Confirmation(ReadIndex readIndex) {
  static final Duration RETRY_PAUSE = Duration.ofMillis(100);

  record View(@Nullable StreamRow row, @Nullable Problem doubt) {
    StreamRow existing(String name) {
      return Doubts.existing(row, name);
    }
  }

  CompletableFuture<View> lookUp(
      String name,
      AsyncResponse pending,
      ClientConnection connection,
      UnaryOperator<StreamRow> needed) {
    CompletableFuture<View> result = new CompletableFuture<>();
    pending.closeAfter(
        result,
        readIndex.confirm(
            view -> {
              Doubt doubt = view.doubt();
              result.complete(
                  new View(view.row(name), doubt == null ? null : Doubts.problem(doubt)));
            }));
    return result;
  }
}
