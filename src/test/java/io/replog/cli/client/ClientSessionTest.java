package io.replog.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.cli.terminal.OutputFormat;
import io.replog.client.ReplogClient;
import io.replog.client.StubNode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class ClientSessionTest {
  private record Typed(Queue<String> lines) implements LineSource {
    @Override
    public @Nullable String next() {
      return lines.poll();
    }

    @Override
    public boolean isInteractive() {
      return true;
    }
  }

  @Test
  void aMistypedCommandIsAppendedOnlyIfTheUserInsists() {
    StringWriter out = new StringWriter();
    PrintWriter screen = new PrintWriter(out, true);
    try (StubNode node = new StubNode();
        ClientSession session =
            new ClientSession(
                () -> new ReplogClient(node.url()), null, OutputFormat.text, screen, screen)) {
      node.answers(201, "application/json", "{\"sequence\":9}");

      session.run(new Typed(new ArrayDeque<>(List.of("ls", "w= ls"))));

      assertThat(out.toString()).contains("did you mean 'list'?", "9 (epoch 0)");
      assertThat(node.requests())
          .singleElement()
          .extracting("body")
          .isEqualTo("{\"message\":\"ls\",\"timeoutMs\":2000}");
    }
  }

  @Test
  void aSessionWhoseNodeIsGoneContinuesWithAnotherNode() {
    StringWriter out = new StringWriter();
    PrintWriter screen = new PrintWriter(out, true);
    URI closed;
    try (StubNode gone = new StubNode()) {
      closed = gone.url();
    }
    try (StubNode node = new StubNode()) {
      node.answers(201, "application/json", "{\"sequence\":9}");
      var urls = new ArrayDeque<>(List.of(closed, node.url()));
      try (ClientSession session =
          new ClientSession(
              () -> new ReplogClient(urls.remove()), null, OutputFormat.text, screen, screen)) {
        session.run(new Typed(new ArrayDeque<>(List.of("hello"))));
      }
      assertThat(out.toString()).contains("9 (epoch 0)").doesNotContain("cannot connect");
    }
  }
}
