package io.replog.it.clients;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.cli.access.SecurityFiles;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.trust.TestJwt;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs {@code client/python/tests} with the installed package, against one secure node. */
@Tag("slow")
@Timeout(300)
class PythonClientIT {
  private static final String TOKEN = "token-of-the-backend";

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  private static Map<String, String> environment;

  @BeforeAll
  static void start() throws IOException {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    Path secret = Files.writeString(files.resolve("secret"), "s".repeat(40));
    TestCluster cluster =
        TestCluster.with(processes)
            .secondaries(0)
            .token(TOKEN)
            .setting("REPLOG_CLUSTER_SECRET_FILE", "" + secret)
            .setting(
                "REPLOG_AUTH_JWT_SECRET_FILE",
                "" + Files.writeString(files.resolve("jwt"), TestJwt.SECRET))
            .setting(
                "REPLOG_AUTH_TOKENS_FILE",
                "" + Files.writeString(files.resolve("tokens"), "app operate " + TOKEN))
            .setting("REPLOG_TLS_REQUIRED", "false")
            .setting("REPLOG_COMPACTION_ENABLED", "false") // so that the node refuses caps
            .make()
            .start();
    Path authority = Files.writeString(files.resolve("ca.pem"), SecurityFiles.authorityPem(secret));
    environment =
        Map.of(
            "NODE_PORT", "" + cluster.awaitActive().port(),
            "NODE_TOKEN", TOKEN,
            "NODE_CA_FILE", "" + authority,
            "NODE_JWT_SECRET", TestJwt.SECRET,
            "PACKAGE_FROM_GIT", "" + PrintedPrograms.LIBRARIES.resolve("from-git"));
  }

  static List<String> modules() throws IOException {
    try (Stream<Path> files = Files.list(Path.of("client", "python", "tests"))) {
      return files
          .map(file -> "" + file.getFileName())
          .filter(name -> name.matches("test_\\w+\\.py"))
          .map(name -> name.replace(".py", ""))
          .sorted()
          .toList();
    }
  }

  @ParameterizedTest
  @MethodSource("modules")
  void thePackagePassesItsTests(String module) {
    passes(module, Map.of());
  }

  @ParameterizedTest
  @MethodSource("modules")
  void itPassesThemOnUvloop(String module) {
    passes(module, Map.of("EVENT_LOOP", "uvloop"));
  }

  private static void passes(String module, Map<String, String> variant) {
    Map<String, String> variables = new HashMap<>(environment);
    variables.putAll(variant);
    PythonTests.pass(processes, module, variables);
  }
}
