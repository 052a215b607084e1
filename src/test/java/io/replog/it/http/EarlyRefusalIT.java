package io.replog.it.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.HaProxy;
import io.replog.it.harness.OtherRuntimes;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node refuses a body by its announced length, while the client still sends it. */
class EarlyRefusalIT {
  private static final int TOO_LONG = (8 << 20) + 1;

  /** More than a closing connection discards. */
  private static final int FAR_TOO_LONG = 40 << 20;

  private static final int ROUNDS = 10;

  @RegisterExtension static final Processes processes = Processes.ofAllTests();

  private static TestNode node;

  @BeforeAll
  static void start() {
    node = TestCluster.with(processes).secondaries(0).make().start().master();
    node.api().send("PUT", "/v1/stream/s", "text/plain", new byte[0]).expect(201);
  }

  @Test
  void theNextClientOfAProxyWithHttp2GetsItsResponse() throws IOException {
    Path body = Files.write(processes.newDirectory("body"), new byte[TOO_LONG]);
    try (HaProxy proxy = HaProxy.start(processes, HaProxy.Frontend.HTTP_2, List.of(node.port()))) {
      String statuses =
          processes
              .shell(
                  Map.of("URL", proxy.url() + "/v1/stream/s", "BODY", body.toString()),
                  """
                  append() {
                    curl -s --noproxy '*' --http2-prior-knowledge -m 20 -o /dev/null \\
                      -w '%%{http_code} ' -H 'Content-Type: text/plain' --data-binary "$1" "$URL"
                  }
                  for _ in $(seq %d); do append "@$BODY" || true; append x; done
                  """
                      .formatted(ROUNDS))
              .out();

      assertThat(statuses).isEqualTo("413 204 ".repeat(ROUNDS));
      assertThat(node.api().get("/v1/stream/s").body()).isEqualTo("x".repeat(ROUNDS));
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {TOO_LONG, FAR_TOO_LONG})
  void theReleasedJavaClientGetsTheRefusal(int bytes) throws Exception {
    ReleasedJar released = ReleasedJar.previous(processes);
    for (int round = 0; round < ROUNDS; round++) {
      assertThat(released.call(ReleasedLongAppend.class, node.url(), "s", bytes)).isEqualTo(413);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"node --input-type=module -e", "runtimes/bin/bun -e", "runtimes/bin/deno eval"})
  void theTypeScriptClientGetsTheRefusal(String runtime) {
    assertRefusals(
        runtime,
        """
        import { Client } from "replog";
        const client = new Client({ urls: process.env.WRITE_URL });
        for (const size of process.env.SIZES.split(" ")) {
          await client.append("s", new Uint8Array(Number(size)))
            .catch((error) => console.log(`${error.status || error}`));
        }
        """);
  }

  @Test
  void thePythonClientGetsTheRefusal() {
    assertRefusals(
        "venv/bin/python -c",
        """
        import os, replog
        client = replog.Client(os.environ["WRITE_URL"])
        for size in os.environ["SIZES"].split():
            try:
                client.append("s", bytes(int(size)))
            except replog.ReplogError as error:
                print(error.status or error)
        """);
  }

  private static void assertRefusals(String runtime, String source) {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    Map<String, String> environment = new HashMap<>(OtherRuntimes.ENVIRONMENT);
    environment.put("WRITE_URL", node.url().toString());
    environment.put("SIZES", (TOO_LONG + " " + FAR_TOO_LONG + " ").repeat(ROUNDS).strip());
    environment.put("SOURCE", source);

    Processes.Finished program =
        processes.shell(
            environment,
            "cd '%s'; exec %s \"$SOURCE\"".formatted(PrintedPrograms.LIBRARIES, runtime));

    assertThat(program.out()).as(program.err()).isEqualTo("413\n".repeat(2 * ROUNDS));
  }
}
