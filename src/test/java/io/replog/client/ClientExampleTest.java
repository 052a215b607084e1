package io.replog.client;

import static io.replog.it.harness.PrintedPrograms.replaced;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.lang.module.ModuleDescriptor;
import java.lang.module.ModuleFinder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Compiles the client as {@code client/java/pom.xml} does, for Java 25 and with its few
 * dependencies, and runs the example of its page.
 */
@Tag("slow")
class ClientExampleTest {
  private static final Path PAGE = Path.of("docs/use/java.md");
  private static final Pattern EXAMPLE = Pattern.compile("(?s)```java\n(.*?)```");

  private static final Pattern DEPENDENCY =
      Pattern.compile(
          "<artifactId>(.*?)</artifactId>\\s*<version>(.*?)</version>\\s*</dependency>");

  private static final Pattern OPTIONAL =
      Pattern.compile("<artifactId>(.*?)</artifactId>\\s*<version>(.*?)</version>\\s*<optional>");

  /** Frameworks reflect on their beans, and so load the types of all members. */
  private static final String REFLECTION =
      "static { ReplogClient.class.getDeclaredMethods(); ReplogClient.class.getDeclaredFields(); }";

  private static final String TRACED =
      """
      var client = new ReplogClient(URI.create(args[0]));
      try (var _ = io.replog.client.ClientTracing.enable(client, io.opentelemetry.api.OpenTelemetry.noop())) {
      """;

  /** Returns the dependencies of the client, which must have the same versions as the node's. */
  private static String dependencies(Pattern kind) throws IOException {
    return kind.matcher(Files.readString(Path.of("client/java/pom.xml")))
        .results()
        .map(found -> "/" + found.group(1) + "-" + found.group(2) + ".jar")
        .map(ClientExampleTest::library)
        .collect(Collectors.joining(File.pathSeparator));
  }

  private static String library(String part) {
    return Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
        .filter(path -> path.contains(part))
        .findFirst()
        .orElse(part);
  }

  private static String example() throws IOException {
    return EXAMPLE
        .matcher(Files.readString(PAGE))
        .results()
        .map((MatchResult found) -> found.group(1))
        .findFirst()
        .orElseThrow();
  }

  private static void compile(List<String> arguments) {
    String[] all =
        Stream.concat(Stream.of("-proc:none", "--release", "25"), arguments.stream())
            .toArray(String[]::new);
    assertThat(ToolProvider.getSystemJavaCompiler().run(null, null, System.err, all)).isZero();
  }

  @Test
  void theExampleRunsOnTheClassPathAndOnTheModulePathWithAndWithoutOpenTelemetry(
      @TempDir Path directory) throws Exception {
    Path client = directory.resolve("client");
    String required = dependencies(DEPENDENCY);
    String optional =
        String.join(
            File.pathSeparator,
            dependencies(OPTIONAL),
            library("/opentelemetry-context-"),
            library("/opentelemetry-common-"));
    List<String> arguments =
        new ArrayList<>(List.of("-d", "" + client, "-p", required + File.pathSeparator + optional));
    try (Stream<Path> files = Files.walk(Path.of("client/java/src/main"))) {
      files.map(Path::toString).filter(name -> name.endsWith(".java")).forEach(arguments::add);
    }
    compile(arguments);
    ModuleDescriptor module =
        ModuleFinder.of(client).find("replog.client").orElseThrow().descriptor();
    List<String> exported =
        module.exports().stream().map(ModuleDescriptor.Exports::source).toList();
    assertThat(module.packages())
        .filteredOn(name -> !exported.contains(name))
        .containsExactly("io.replog.text");

    String libraries = client + File.pathSeparator + required;
    runOnBothPaths(
        directory.resolve("plain"),
        libraries,
        "",
        replaced(example(), "class Example {", "class Example {" + REFLECTION));
    runOnBothPaths(
        directory.resolve("traced"),
        libraries + File.pathSeparator + optional,
        "requires io.opentelemetry.api;",
        replaced(
            example(),
            "try (ReplogClient client = new ReplogClient(URI.create(args[0]))) {",
            TRACED));
  }

  private static void runOnBothPaths(Path directory, String libraries, String requires, String code)
      throws Exception {
    Path app = Files.createDirectories(directory.resolve("app"));
    Path source = Files.writeString(directory.resolve("Example.java"), "package app;" + code);
    Path descriptor =
        Files.writeString(
            directory.resolve("module-info.java"),
            "module app { requires replog.client; " + requires + "}");
    compile(List.of("-d", "" + app, "-p", libraries, "" + source, "" + descriptor));
    run("-cp", app + File.pathSeparator + libraries, "app.Example");
    run("-p", app + File.pathSeparator + libraries, "--module=app/app.Example");
  }

  private static void run(String option, String path, String main) throws Exception {
    try (StubNode node = new StubNode()) {
      // on a busy machine, the slow append makes the client ask for the active master
      node.answersTo("/cluster", 403, "application/problem+json", "{}");
      node.answers(201, "application/json", "{\"sequence\":7,\"epoch\":1,\"satisfied\":true}");
      node.answers(
          200, "application/x-ndjson", "{\"sequence\":7,\"epoch\":1,\"message\":\"order 17\"}\n");

      Process example =
          new ProcessBuilder(
                  Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                  option,
                  path,
                  main,
                  node.url().toString())
              .redirectError(ProcessBuilder.Redirect.INHERIT)
              .start();
      String output = new String(example.getInputStream().readAllBytes(), UTF_8);

      assertThat(example.waitFor()).isZero();
      assertThat(output).isEqualToNormalizingNewlines("7\n7 order 17\n");
      node.requests().removeIf(request -> request.line().equals("GET /cluster"));
      assertThat(node.requests().getFirst().header("Idempotency-key")).isEqualTo("order-17");
      assertThat(node.requests().getFirst().body())
          .isEqualTo("{\"message\":\"order 17\",\"w\":\"majority\",\"timeoutMs\":5000}");
    }
  }
}
