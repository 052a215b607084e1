package io.replog.http.response;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class AsyncResponseTest {
  @Test
  void completesIfTheClientDisconnects() {
    EmbeddedChannel channel = new EmbeddedChannel();
    AsyncResponse pending = new AsyncResponse(new ClientConnection(channel));
    AtomicInteger released = new AtomicInteger();
    var _ = pending.response().whenComplete((response, failure) -> released.incrementAndGet());

    var _ = channel.close();

    assertThat(released).hasValue(1);
    assertThat(pending.isAnswered()).isTrue();
  }

  @Test
  void forgetsTheSubscriptionOfAStepWhenTheStepOrTheResponseEnds() {
    EmbeddedChannel client = new EmbeddedChannel();
    AsyncResponse repeating = new AsyncResponse(new ClientConnection(client));
    List<String> closed = new ArrayList<>();
    CompletableFuture<Boolean> first = new CompletableFuture<>();
    CompletableFuture<Boolean> second = new CompletableFuture<>();
    repeating.closeAfter(first, () -> closed.add("first"));
    repeating.closeAfter(second, () -> closed.add("second"));

    first.complete(true);
    assertThat(closed).containsExactly("first");

    var _ = client.close();
    second.complete(true);
    assertThat(closed).containsExactly("first", "second");
  }
}
