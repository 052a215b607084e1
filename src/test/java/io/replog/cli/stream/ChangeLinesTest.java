package io.replog.cli.stream;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.Lifetime;
import io.replog.client.ListedStream;
import io.replog.client.NamedStream.Caps;
import io.replog.client.StreamChange;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ChangeLinesTest {
  @Test
  void eachChangeIsOneJsonDocument() {
    ListedStream stream = new ListedStream("a/\"b", "a/b", 2, 5, "7", false, List.of());
    Stream<StreamChange> changes =
        Stream.of(
            new StreamChange.Updated(stream, Lifetime.ofTtl(Duration.ofMinutes(1)), Caps.NONE),
            new StreamChange.Synced(),
            new StreamChange.Deleted("a/c"));

    assertThat(changes.map(ChangeLines::json))
        .containsExactly(
            "{\"kind\":\"stream\",\"name\":\"a/\\\"b\",\"contentType\":\"a/b\",\"appends\":2,"
                + "\"bytes\":5,\"offset\":\"7\",\"closed\":false,\"ttlSeconds\":60,\"expiresAt\":null}",
            "{\"kind\":\"synced\"}",
            "{\"kind\":\"deleted\",\"name\":\"a/c\"}");
  }
}
