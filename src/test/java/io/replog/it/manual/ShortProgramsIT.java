package io.replog.it.manual;

import static io.replog.it.harness.PrintedPrograms.blocks;
import static io.replog.it.harness.PrintedPrograms.replaced;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.client.ListedStream;
import io.replog.client.ReplogClient;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.PrintedPrograms.Program;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.it.manual.ShortPrograms.Case;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.FieldSource;

/** Runs the {@link ShortPrograms} against one node. Only addresses differ from the printed text. */
@Tag("slow")
class ShortProgramsIT {
  private static final Path RECIPES = Path.of("docs/recipes").toAbsolutePath();

  /** Has an annotation in place of Spring's. */
  private static final String JAVA =
      """
      import static java.nio.charset.StandardCharsets.UTF_8;
      import io.replog.client.*;

      @interface Bean {}

      final ReplogClient client = ReplogClient.fromEnvironment();
      final URI standbyUrl = client.url();

      void append(String stream, int value) throws ClientException {
        var options = NamedStream.AppendOptions.NONE.withCreate(true);
        client.stream(stream).appendWith(options, "application/json", ("" + value).getBytes(UTF_8));
      }

      void main() throws Exception {
      PROGRAM
      }
      """;

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static TestNode node;

  @AutoClose private final PrintedPrograms programs = new PrintedPrograms(processes, Path.of(""));

  @BeforeAll
  static void startNode() {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    node = TestCluster.with(processes).secondaries(0).registering().make().master();
    node.start();
    node.awaitReady();
  }

  @BeforeEach
  void deleteStreams() throws Exception {
    try (var client = new ReplogClient(node.url())) {
      List<ListedStream> streams = new ArrayList<>();
      client.streams("", streams::add);
      for (ListedStream stream : streams) {
        client.stream(stream.name()).delete();
      }
    }
  }

  /** Some programs never end, so this waits only for the output. */
  @ParameterizedTest
  @FieldSource("io.replog.it.manual.ShortPrograms#ALL")
  void aPrintedProgramHasItsEffect(Case one) throws Exception {
    Program program = start(one);
    Wait.until(
        one + " ends, or prints " + one.output(),
        Duration.ofMinutes(2),
        () -> !program.process().isAlive() || output(program).matches(one.output()));
    assertThat(output(program)).as(program.errors()).matches(one.output());
    assertThat(program.errors()).doesNotContain("Error", "Exception");
  }

  private static String output(Program program) throws IOException {
    return String.join("\n", program.lines());
  }

  private Program start(Case one) throws IOException {
    String block =
        blocks(one.page(), one.heading(), one.language())
            .get(one.index())
            .replaceAll("http://localhost:808\\d", "" + node.url());
    String source = replaced(one.frame(), "PROGRAM", block);
    boolean isFragment = !block.contains("import ");
    String setup = "export REPLOG_URL=%s; ".formatted(node.url());
    if (one.heading().equals("A single file for messages")) {
      setup += "cp '%s'/replog.* .; ".formatted(RECIPES);
    }
    return switch (one.language()) {
      case "java" ->
          programs.start(
              "Main.java",
              replaced(JAVA, "PROGRAM", source),
              setup + "exec " + PrintedPrograms.JAVA + " Main.java");
      case "python" -> {
        String client = isFragment ? "import replog\nclient = replog.Client()\n" : "";
        yield programs.start("main.py", client + source, setup + "exec venv/bin/python -u main.py");
      }
      default -> {
        String client =
            isFragment ? "import { Client } from 'replog';\nconst client = new Client();\n" : "";
        String file = "main.m" + one.language();
        yield programs.start(file, client + source, setup + "exec node " + file);
      }
    };
  }
}
