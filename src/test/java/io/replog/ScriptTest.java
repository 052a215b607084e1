package io.replog;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the script {@code replog} with a fake JDK that only records its calls. */
class ScriptTest {
  private static final String JAVA =
      """
      #!/bin/bash
      calls=${0%/*}/../calls
      export STANDARD_INPUT=$(readlink /dev/fd/0)
      { printf '%s\\n' "$*"; export -p; } >"$calls/$$.part"
      mv "$calls/$$.part" "$calls/$$"
      """;

  @TempDir Path directory;

  /** Installs the script with a jar and a JDK. Returns the home of the JDK. */
  private Path install() throws IOException {
    Files.copy(Path.of("replog"), directory.resolve("replog"));
    Files.createDirectories(directory.resolve("target"));
    Files.writeString(directory.resolve("target/replog.jar"), "jar");
    Path jdk = Files.createDirectories(directory.resolve("jdk/bin")).getParent();
    Files.createDirectories(jdk.resolve("calls"));
    Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
    Path java = Files.writeString(jdk.resolve("bin/java"), JAVA);
    // replaces `renice`: the nodes that fill the cache would take too long on a busy machine
    Path renice = Files.writeString(directory.resolve("renice"), "#!/bin/sh\n");
    for (Path program : List.of(java, renice)) {
      Files.setPosixFilePermissions(program, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    return jdk;
  }

  /** Prepares the script, run with a closed standard input. */
  private ProcessBuilder script(Path jdk, String arguments) {
    String closedInput = "exec \"$0\" " + arguments + " <&-";
    ProcessBuilder start =
        new ProcessBuilder("/bin/sh", "-c", closedInput, directory.resolve("replog").toString());
    start.environment().put("PATH", directory + ":" + System.getenv("PATH"));
    start.environment().put("REPLOG_JAVA_HOME", jdk.toString());
    return start.redirectErrorStream(true);
  }

  /** The supervisor starts its nodes with its own JVM options. */
  @Test
  void aClusterUsesTheClassCache() throws Exception {
    Path jdk = install();
    Path cache = directory.resolve("target/classes-of-node" + jdk.toString().replace('/', '-'));
    Path classes = Files.writeString(Files.createDirectories(cache).resolve("replog.aot"), "aot");
    Files.setLastModifiedTime(
        classes, Files.getLastModifiedTime(directory.resolve("target/replog.jar")));

    assertThat(script(jdk, "cluster").start().waitFor(30, TimeUnit.SECONDS)).isTrue();

    assertThat(calls(jdk)).singleElement().asString().contains("-XX:AOTCache=" + classes);
  }

  @Test
  void theNodesThatFillTheClassCacheIgnoreTheUsersSettings() throws Exception {
    Path jdk = install();
    ProcessBuilder start = script(jdk, "secondary --id mine");
    start.environment().put("REPLOG_COLLECT_CLASSES", "true");
    start.environment().put("REPLOG_MASTER", "http://127.0.0.1:1");
    start.environment().put("MASTER_URL", "http://127.0.0.1:1");
    start.environment().put("JAVA_TOOL_OPTIONS", "-Dreplog.master=http://127.0.0.1:1");
    Process own = start.start();
    assertThat(own.waitFor(30, TimeUnit.SECONDS)).isTrue();

    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> trainingRuns(jdk) == 3 && !Files.exists(cacheBeingMade()));
    for (String call : calls(jdk)) {
      boolean isUsersCall = call.lines().findFirst().orElseThrow().endsWith("secondary --id mine");
      assertThat(call.contains("127.0.0.1:1\"")).as(call).isEqualTo(isUsersCall);
      assertThat(call.contains("REPLOG_")).as(call).isEqualTo(isUsersCall);
      assertThat(call).contains("STANDARD_INPUT=\"/dev/null\"");
    }
  }

  @Test
  void noFileOfTheWorkingDirectoryBecomesAnOptionOfTheJvm() throws Exception {
    Path jdk = install();
    Files.createFile(directory.resolve("-Xlog:gc,planted=off"));
    ProcessBuilder start = script(jdk, "status").directory(directory.toFile());
    start.environment().put("REPLOG_JAVA_OPTS", "-Xlog:gc*=off");

    assertThat(start.start().waitFor(30, TimeUnit.SECONDS)).isTrue();

    assertThat(calls(jdk))
        .singleElement()
        .asString()
        .contains("-Xlog:gc*=off")
        .doesNotContain("planted");
  }

  /** Maven reads JVM options from the nearest {@code .mvn} above the project, such as in /tmp. */
  @Test
  void mavenReadsNoOptionsFromAboveTheCheckout() {
    assertThat(Path.of(".mvn", "jvm.config")).isRegularFile();
  }

  private Path cacheBeingMade() throws IOException {
    try (Stream<Path> made = Files.list(directory.resolve("target"))) {
      return made.filter(Files::isDirectory).findFirst().orElseThrow().resolve("making");
    }
  }

  private static long trainingRuns(Path jdk) throws IOException {
    return calls(jdk).stream().filter(call -> call.contains("--host 127.0.0.1")).count();
  }

  private static List<String> calls(Path jdk) throws IOException {
    try (Stream<Path> files = Files.list(jdk.resolve("calls"))) {
      List<Path> whole = files.filter(file -> !file.toString().endsWith(".part")).toList();
      return whole.stream().map(ScriptTest::text).toList();
    }
  }

  private static String text(Path file) {
    try {
      return Files.readString(file, UTF_8);
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}
