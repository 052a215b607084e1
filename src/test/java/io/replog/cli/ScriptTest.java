package io.replog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.util.internal.PlatformDependent;
import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the script {@code replog} with a fake JDK that only records its calls. */
@Tag("slow")
class ScriptTest {
  private static final String JAVA =
      """
      #!/bin/bash
      calls=${0%/*}/../calls
      export STANDARD_INPUT=$(readlink /dev/fd/0)
      { printf '%s\\n' "$*"; export -p; } >"$calls/$$.part"
      mv "$calls/$$.part" "$calls/$$"
      # the training stops its secondary when its master ends, so the master awaits its record
      if [[ $* == *AOTCacheOutput* ]]; then
        for _ in {1..300}; do [ "$(ls "$calls" | grep -vc part)" -lt 3 ] || break; sleep 0.1; done
      fi
      """;

  @TempDir Path directory;

  /** Installs the script with a jar and a JDK. Returns the home of the JDK. */
  private Path install() throws IOException {
    directory = directory.toRealPath();
    Files.copy(Path.of("replog"), directory.resolve("replog"));
    Files.createDirectories(directory.resolve("src/image"));
    Files.copy(Path.of("src/image/train"), directory.resolve("src/image/train"));
    Files.createDirectories(directory.resolve("src/main"));
    Files.createDirectories(directory.resolve("client/java/src/main/java"));
    Files.createFile(directory.resolve("pom.xml"));
    Files.createDirectories(directory.resolve("target"));
    Files.writeString(directory.resolve("target/replog.jar"), "jar");
    Path jdk = Files.createDirectories(directory.resolve("jdk/bin")).getParent();
    Files.createDirectories(jdk.resolve("calls"));
    Files.writeString(jdk.resolve("release"), "JAVA_VERSION=\"25.0.1\"\n");
    program("jdk/bin/java", JAVA);
    program("jdk/bin/javac", "#!/bin/sh\n");
    // with a low priority, the nodes that fill the cache would take too long on a busy machine
    program("nice", "#!/bin/sh\nshift 2\nexec \"$@\"\n");
    return jdk;
  }

  private void program(String name, String text) throws IOException {
    Path file = directory.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, text);
    Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
  }

  private static String output(ProcessBuilder start, int exitCode) throws Exception {
    Process process = start.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }

  /** Prepares the script, run with a closed standard input. */
  private ProcessBuilder script(Path jdk, String arguments) {
    String closedInput = "exec \"$0\" " + arguments + " <&-";
    ProcessBuilder start =
        new ProcessBuilder("/bin/sh", "-c", closedInput, directory.resolve("replog").toString());
    start.environment().put("PATH", directory + ":" + System.getenv("PATH"));
    start.environment().put("REPLOG_JAVA_HOME", jdk.toString());
    start.environment().put("REPLOG_COLLECT_CLASSES", "false");
    return start.redirectErrorStream(true);
  }

  @ParameterizedTest
  @CsvSource({
    "read, true",
    "export --file f, true",
    "stream append s -, true",
    "append x --w 1, false",
    "status, false"
  })
  void onlyACommandThatMayMoveAWholeLogHasTheOptimizingCompiler(String command, boolean hasIt)
      throws Exception {
    Path jdk = install();
    assertThat(output(script(jdk, command), 0)).doesNotContain("replog:");
    assertThat(
            calls(jdk).getFirst().lines().findFirst().orElseThrow().contains("TieredStopAtLevel"))
        .isNotEqualTo(hasIt);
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
  void aCommandHasItsOwnClassCacheMadeAndUsesItOnlyWithTheSameJar() throws Exception {
    Path jdk = install();
    program("src/image/train", "echo \"$3\" >\"$2\"\n");
    Path classes = cacheOfCommands(jdk).resolve("replog.aot");
    ProcessBuilder start = script(jdk, "status");
    start.environment().put("REPLOG_COLLECT_CLASSES", "true");

    assertThat(output(start, 0)).isEmpty();
    awaitTraining(jdk);
    assertThat(classes).hasContent("commands");
    assertThat(output(start, 0)).isEmpty();

    ProcessBuilder withOwnOption = script(jdk, "status");
    withOwnOption.environment().put("JAVA_TOOL_OPTIONS", "-Xshare:off");
    assertThat(output(withOwnOption, 0)).isEmpty();
    Files.setLastModifiedTime(classes, FileTime.fromMillis(0));
    assertThat(output(script(jdk, "status"), 0)).isEmpty();
    assertThat(calls(jdk))
        .hasSize(4)
        .filteredOn(call -> call.contains("-XX:AOTCache=" + classes))
        .hasSize(1);
  }

  @Test
  void aCommandSaysNothingOfAClassCacheThatCannotBeMade() throws Exception {
    Path jdk = install();
    program("src/image/train", "echo run >>\"${0%/*}/runs\"; exit 1\n");
    ProcessBuilder start = script(jdk, "status");
    start.environment().put("REPLOG_COLLECT_CLASSES", "true");

    Files.createFile(cacheOfCommands(jdk)); // no directory can have this name now
    assertThat(output(start, 0)).isEmpty();
    Files.delete(cacheOfCommands(jdk));
    for (int attempt = 0; attempt < 4; attempt++) {
      assertThat(output(start, 0)).isEmpty();
      awaitTraining(jdk);
    }

    assertThat(directory.resolve("src/image/runs")).hasContent("run\nrun\nrun");
    assertThat(calls(jdk)).hasSize(5).noneMatch(call -> call.contains("AOTCache"));
  }

  /** With {@code --file >(gzip >f)} or under {@code flock}, the caller waits for such a file. */
  @Test
  void theTrainingKeepsNoFileAndNoDirectoryOfTheCaller() throws Exception {
    Path jdk = install();
    program("src/image/train", "{ readlink /proc/$$/cwd /proc/$$/fd/* || true; } >\"$2\"\n");
    Path ofCaller = Files.createDirectory(directory.resolve("of-caller"));
    ProcessBuilder start = script(Path.of("../jdk"), "status 3>pipe 9>lock");
    start.directory(ofCaller.toFile()).environment().put("REPLOG_COLLECT_CLASSES", "true");

    assertThat(output(start, 0)).isEmpty();
    awaitTraining(Path.of("../jdk"));

    assertThat(calls(jdk)).hasSize(1);
    assertThat(cacheOfCommands(Path.of("../jdk")).resolve("replog.aot"))
        .content()
        .contains("/dev/null")
        .doesNotContain("of-caller");
  }

  /** The training would take that server for its master, and append to it. */
  @Test
  void theTrainingAvoidsThePortOfAnotherServer() throws Exception {
    Path jdk = install();
    try (ServerSocket other = listenOnAPortOfTheTraining()) {
      int port = other.getLocalPort();
      program("dice", "unset RANDOM; RANDOM=" + (port - 20_000));
      ProcessBuilder start =
          new ProcessBuilder("bash", "src/image/train", "jar", "cache", "commands");
      start.environment().put("BASH_ENV", directory.resolve("dice").toString());
      start.environment().put("PATH", jdk.resolve("bin") + ":" + System.getenv("PATH"));
      Process training = start.directory(directory.toFile()).start();
      try {
        Awaitility.await().atMost(Duration.ofSeconds(30)).until(() -> trainingRuns(jdk) == 1);
      } finally {
        training.destroy();
        training.waitFor();
      }

      assertThat(calls(jdk).getFirst().lines().findFirst().orElseThrow())
          .contains("--port ")
          .doesNotContain("--port " + port);
    }
  }

  private static ServerSocket listenOnAPortOfTheTraining() throws IOException {
    for (int port = 20_000; ; port++) {
      try {
        return new ServerSocket(port, 10, InetAddress.getLoopbackAddress());
      } catch (BindException inUse) {
        assertThat(port).isLessThan(20_100);
      }
    }
  }

  private Path cacheOfCommands(Path jdk) {
    return directory.resolve("target/classes-of-commands" + jdk.toString().replace('/', '-'));
  }

  private void awaitTraining(Path jdk) {
    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> !Files.exists(cacheOfCommands(jdk).resolve("making")));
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
        .until(() -> trainingRuns(jdk) == 2 && !Files.exists(cacheBeingMade()));
    for (String call : calls(jdk)) {
      boolean isUsersCall = call.lines().findFirst().orElseThrow().endsWith("secondary --id mine");
      assertThat(call.contains("127.0.0.1:1\"")).as(call).isEqualTo(isUsersCall);
      assertThat(call.contains("REPLOG_")).as(call).isEqualTo(isUsersCall);
      assertThat(call).contains("STANDARD_INPUT=\"/dev/null\"");
    }
  }

  @Test
  void aKilledTrainingDoesNotBlockTheNextOne() throws Exception {
    Path jdk = install();
    Path cache = directory.resolve("target/classes-of-node" + jdk.toString().replace('/', '-'));
    Process ended = new ProcessBuilder("true").start();
    ended.waitFor();
    Files.writeString(
        Files.createDirectories(cache.resolve("making")).resolve("owner"), ended.pid() + "\n");
    ProcessBuilder start = script(jdk, "master");
    start.environment().put("REPLOG_COLLECT_CLASSES", "true");

    assertThat(start.start().waitFor(30, TimeUnit.SECONDS)).isTrue();

    Awaitility.await()
        .atMost(Duration.ofSeconds(30))
        .until(() -> Files.exists(cache.resolve("replog.aot")) && !Files.exists(cacheBeingMade()));
  }

  @Test
  void aFailedTrainingIsRepeatedTwiceAndThenReported() throws Exception {
    Path jdk = install();
    program("src/image/train", "echo run >>\"${0%/*}/runs\"; exit 1\n");
    ProcessBuilder start = script(jdk, "master");
    start.environment().put("REPLOG_COLLECT_CLASSES", "true");

    for (int attempt = 0; attempt < 3; attempt++) {
      assertThat(output(start, 0)).doesNotContain("class cache");
      Awaitility.await()
          .atMost(Duration.ofSeconds(30))
          .until(() -> !Files.exists(cacheBeingMade()));
    }

    assertThat(output(start, 0)).contains("class cache has failed three times", "replog.aot.log");
    assertThat(directory.resolve("src/image/runs")).hasContent("run\nrun\nrun");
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

  /** Apple's /usr/bin/java only starts a JDK, and hangs with JAVA_HOME=/usr. */
  @Test
  void onMacOsMavenGetsTheRealJdkAndTheJvmNoOptionOfLinux() throws Exception {
    Path jdk = install();
    Files.delete(directory.resolve("target/replog.jar"));
    program("usr/bin/java", "#!/bin/sh\necho '    java.home = " + jdk + "' >&2\n");
    program("mvn", "#!/bin/sh\necho \"Maven runs on $JAVA_HOME\"\n");
    ProcessBuilder start = script(directory.resolve("usr"), "status");
    start.environment().put("OSTYPE", "darwin24");

    assertThat(output(start, 0)).contains("Maven runs on " + jdk + "\n");
    assertThat(calls(jdk)).singleElement().asString().doesNotContain("TrimNativeHeap");
  }

  @Test
  void withoutAJdkTheScriptNamesTheCommandThatInstallsOne() throws Exception {
    Path jdk = install();
    program("replog", text(Path.of("replog")).replace("needed_java=25", "needed_java=99"));
    program("brew", "#!/bin/sh\n");

    assertThat(output(script(jdk, "status"), 1)).contains("brew install openjdk@99");
  }

  @Test
  void aJreRunsTheJarButCannotBuildIt() throws Exception {
    Path jre = install();
    program("replog", text(Path.of("replog")).replace("needed_java=25", "needed_java=99"));
    Files.writeString(jre.resolve("release"), "JAVA_VERSION=\"99\"\n");
    Files.delete(jre.resolve("bin/javac"));

    output(script(jre, "status"), 0);
    assertThat(calls(jre)).hasSize(1);

    Files.delete(directory.resolve("target/replog.jar"));
    assertThat(output(script(jre, "status"), 1))
        .contains("needs JDK 99 or newer: " + jre + " is a JRE, which cannot build the jar");
  }

  @ParameterizedTest
  @CsvSource({"src/main/New.java", "client/java/src/main/java/New.java", "pom.xml"})
  void aSourceThatIsNewerThanTheJarCausesABuild(String source) throws Exception {
    Path jdk = install();
    program("mvn", "#!/bin/sh\necho 'Maven runs'\n");
    assertThat(output(script(jdk, "status"), 0)).doesNotContain("Maven runs");

    Path edited = Files.writeString(directory.resolve(source), "edited");
    assertThat(edited.toFile().setLastModified(System.currentTimeMillis() + 60_000)).isTrue();
    assertThat(output(script(jdk, "status"), 0)).contains("Maven runs");
  }

  @Test
  void aFailedBuildStartsNothingAndReleasesItsLock() throws Exception {
    Path jdk = install();
    Files.delete(directory.resolve("target/replog.jar"));
    program("mvn", "#!/bin/sh\nexit 1\n");

    assertThat(output(script(jdk, "status"), 1)).contains("the build failed");
    assertThat(calls(jdk)).isEmpty();
    assertThat(directory.resolve("target")).isEmptyDirectory();
  }

  @Test
  void aWarningOfTheJvmStaysOutOfTheStandardOutput() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    Path errors = directory.resolve("errors");
    ProcessBuilder start =
        new ProcessBuilder(java, "@src/image/jvm.options", "-Xmx32m", "-Xmn64m", "-version");

    assertThat(output(start.redirectError(errors.toFile()), 0)).isEmpty();
    assertThat(errors).content().contains("[warning]");
  }

  @Test
  void nettyUsesUnsafeWithoutAWarningAndCountsItsOwnBuffers() throws Exception {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classes = System.getProperty("java.class.path");
    ProcessBuilder start =
        new ProcessBuilder(
            java, "@src/image/jvm.options", "-Xmx32m", "-cp", classes, BufferProbe.class.getName());

    assertThat(output(start.redirectErrorStream(true), 0)).isEqualTo("true OutOfDirectMemoryError");
  }

  static final class BufferProbe {
    private BufferProbe() {}

    public static void main(String[] args) {
      try {
        PlatformDependent.allocateDirect(64 << 20).clean();
      } catch (OutOfMemoryError e) {
        System.out.print(PlatformDependent.hasUnsafe() + " " + e.getClass().getSimpleName());
      }
    }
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
