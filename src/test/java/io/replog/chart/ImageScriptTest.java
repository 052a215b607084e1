package io.replog.chart;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.BufferedReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests the entry point of the image: the memory limits of commands that run in a node's container.
 */
@DisabledOnOs(OS.WINDOWS)
@Tag("slow")
class ImageScriptTest {
  @TempDir private Path directory;

  private record Run(int exitCode, String output) {}

  /**
   * Gives the script a control group, a parent outside of the container, and a {@code java} that
   * prints its arguments. For an endless command, this {@code java} continues to run.
   */
  @BeforeEach
  void prepare() throws IOException {
    Files.createDirectory(directory.resolve("cgroup"));
    String script = Files.readString(Path.of("src", "image", "replog"), UTF_8);
    assertThat(script).contains("cgroup=/sys/fs/cgroup ", "parent=$PPID\n");
    write(
        "replog",
        script
            .replace("/sys/fs/cgroup", directory.resolve("cgroup").toString())
            .replace("parent=$PPID", "parent=0"));
    write("java", "#!/bin/sh\necho \"$@\"\ncase $* in *tail | *jobs*) exec sleep 60 ;; esac\n");
  }

  private void write(String name, String text) throws IOException {
    Path file = Files.writeString(directory.resolve(name), text, UTF_8);
    assertThat(file.toFile().setExecutable(true)).isTrue();
  }

  private void memory(String limit, long used) throws IOException {
    Files.writeString(directory.resolve("cgroup").resolve("memory.max"), limit + "\n", UTF_8);
    Files.writeString(
        directory.resolve("cgroup").resolve("memory.stat"), "anon " + used + "\nfile 1\n", UTF_8);
  }

  private Process start(Map<String, String> environment, String... arguments) throws IOException {
    List<String> command = new ArrayList<>(List.of(directory.resolve("replog").toString()));
    command.addAll(List.of(arguments));
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    builder.environment().putAll(environment);
    builder.environment().merge("PATH", directory.toString(), (old, ours) -> ours + ":" + old);
    return builder.start();
  }

  private Run run(Map<String, String> environment, String... arguments) throws Exception {
    Process process = start(environment, arguments);
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Run(process.waitFor(), output);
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
    String output = run(Map.of(), command.split(" ", -1)).output();
    assertThat(output).contains("-Xmx128m");
    assertThat(output.contains("TieredStopAtLevel")).isNotEqualTo(hasIt);
  }

  @Test
  void aCommandHasASmallHeapThatDoesNotDependOnTheNodes() throws Exception {
    Run status = run(Map.of("REPLOG_HEAP", "2g"), "status");
    assertThat(status.output())
        .contains("-Xms48m", "-Xmx128m", "status")
        .doesNotContain("2g", "AOTCache");
    assertThat(run(Map.of(), "bench").output()).contains("-Xmx128m").doesNotContain("AOTCache");
    assertThat(run(Map.of("REPLOG_HEAP", "2g"), "master").output()).contains("-Xmx2g", "AOTCache");
    assertThat(run(Map.of(), "secondary").output()).contains("MaxRAMPercentage=37.5", "AOTCache");
  }

  @ParameterizedTest
  @CsvSource({"1g, 384", "1024g, 29696"})
  void theDefaultHeapKeepsTheCompressedPointersOfTheClassCache(String memory, long heapMib)
      throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    Stream.of(run(Map.of(), "master").output().split(" ", -1))
        .filter(option -> option.contains("RAM") || option.contains("HeapSize"))
        .forEach(command::add);
    command.addAll(
        List.of(
            "-XX:MaxRAM=" + memory,
            "-Xms8m",
            "-XX:+UseSerialGC",
            "-XX:+PrintFlagsFinal",
            "-version"));

    Process java = new ProcessBuilder(command).redirectErrorStream(true).start();

    assertThat(new String(java.getInputStream().readAllBytes(), UTF_8))
        .containsPattern(" MaxHeapSize += " + (heapMib << 20) + " ")
        .containsPattern(" UseCompressedOops += true ");
  }

  @Test
  void aCommandThatWouldExhaustTheContainerDoesNotStart() throws Exception {
    memory("268435456", 230_000_000);
    Run refused = run(Map.of(), "status");
    assertThat(refused.exitCode()).isEqualTo(1);
    assertThat(refused.output()).contains("36 MiB of memory left", "--url");
    assertThat(run(Map.of(), "master").exitCode()).as("the limit does not apply to nodes").isZero();

    memory("268435456", 150_000_000);
    assertThat(run(Map.of(), "status").exitCode()).isZero();
    memory("max", 230_000_000);
    assertThat(run(Map.of(), "status").exitCode()).isZero();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"tail", "stream follow jobs", "stream feed jobs/ --follow", "stream work jobs/"})
  void anEndlessCommandEndsWhenItsStandardInputEnds(String command) throws Exception {
    Process tail = start(Map.of(), command.split(" ", -1));
    BufferedReader output = tail.inputReader(UTF_8);
    assertThat(output.readLine()).endsWith(command);
    assertThat(tail.isAlive()).isTrue();
    List<ProcessHandle> started = tail.descendants().toList();
    assertThat(started).isNotEmpty();

    tail.getOutputStream().close(); // like kubectl when it ends

    assertThat(output.readLine()).contains("the standard input has ended");
    assertThat(tail.waitFor(30, TimeUnit.SECONDS)).isTrue();
    assertThat(started).noneMatch(ProcessHandle::isAlive);
  }

  @Test
  void aTailWithoutAnOpenStandardInputPrintsAWarning() throws Exception {
    Process tail =
        new ProcessBuilder(
                "sh",
                "-c",
                "PATH=$0:$PATH; exec \"$0/replog\" tail </dev/null 2>&1",
                directory.toString())
            .start();
    try (BufferedReader output = tail.inputReader(UTF_8)) {
      assertThat(output.readLine()).contains("kubectl exec -i");
      assertThat(output.readLine()).endsWith("tail");
    } finally {
      tail.destroy();
    }
  }
}
