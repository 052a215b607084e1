package io.replog.it.harness;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;

/**
 * The processes of a test or of a test class, with a temporary directory for their data. When the
 * test or the class ends, kills the processes by process id. If a test failed, prints the
 * processes' output and keeps their files.
 */
public final class Processes
    implements BeforeEachCallback,
        AfterEachCallback,
        AfterAllCallback,
        TestExecutionExceptionHandler,
        LifecycleMethodExecutionExceptionHandler {
  private static final int LAST_LINES = 60;
  public static final Path PARENT = Path.of("target", "it");

  private final boolean perClass;
  private final List<ReplogProcess> processes = new CopyOnWriteArrayList<>();
  private Path directory;
  private int numbered;
  private boolean failed;

  private Processes(boolean perClass) {
    this.perClass = perClass;
    Runtime.getRuntime().addShutdownHook(new Thread(this::killAll, "end of the nodes"));
  }

  /** Creates an instance for an instance field: the processes end with each test. */
  public static Processes ofOneTest() {
    return new Processes(false);
  }

  /** Creates an instance for a static field: the processes end with the class's last test. */
  public static Processes ofAllTests() {
    return new Processes(true);
  }

  /** The result of a command that has ended. */
  public record Finished(int exitCode, String out, String err) {}

  /** Returns the path of a data directory that does not exist yet. */
  public Path newDirectory(String name) {
    return directory().resolve(name + "-" + numbered++);
  }

  /** Creates a process without starting it. */
  public ReplogProcess add(
      String name, List<String> jvm, List<String> arguments, Map<String, String> environment) {
    Path output = directory().resolve(name + "-" + numbered++ + ".out");
    ReplogProcess process = ReplogProcess.of(name, jvm, arguments, environment, output);
    processes.add(process);
    return process;
  }

  /** Runs a command until it ends. */
  public Finished run(String... arguments) {
    return run(Map.of(), "", arguments);
  }

  /** Runs a command until it ends, with this text on its standard input. */
  public Finished run(Map<String, String> environment, String input, String... arguments) {
    List<String> command = ReplogProcess.command(ReplogProcess.SMALL, List.of(arguments));
    return run(ReplogProcess.builder(command, environment), input, Duration.ofSeconds(60));
  }

  /** Runs a line in Bash until it ends. */
  public Finished shell(Map<String, String> environment, String line) {
    List<String> command = List.of("bash", "-euc", line);
    return run(ReplogProcess.builder(command, environment), "", Duration.ofMinutes(3));
  }

  private Finished run(ProcessBuilder builder, String input, Duration atMost) {
    Path out = directory().resolve("command-" + numbered++ + ".out");
    Path err = directory().resolve("command-" + numbered++ + ".err");
    String text = String.join(" ", builder.command());
    try {
      Process process = builder.redirectOutput(out.toFile()).redirectError(err.toFile()).start();
      try (var in = process.getOutputStream()) {
        in.write(input.getBytes(UTF_8));
      }
      if (!process.waitFor(atMost.toMillis(), TimeUnit.MILLISECONDS)) {
        process.destroyForcibly().waitFor();
        throw new AssertionError(
            text
                + " has not ended in "
                + atMost
                + ": "
                + Files.readString(out)
                + Files.readString(err));
      }
      return new Finished(process.exitValue(), Files.readString(out), Files.readString(err));
    } catch (IOException e) {
      throw new UncheckedIOException(text, e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted during " + text, e);
    }
  }

  private synchronized Path directory() {
    if (directory == null) {
      try {
        Files.createDirectories(PARENT);
        directory = Files.createTempDirectory(PARENT, "nodes-").toAbsolutePath();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    return directory;
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    printOutput(context);
    throw failure;
  }

  @Override
  public void handleBeforeAllMethodExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    printOutput(context);
    throw failure;
  }

  @Override
  public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable failure)
      throws Throwable {
    printOutput(context);
    throw failure;
  }

  private void printOutput(ExtensionContext context) {
    failed = true;
    StringBuilder text = new StringBuilder();
    text.append("==== ")
        .append(context.getDisplayName())
        .append(" failed; files: ")
        .append(directory);
    for (ReplogProcess process : processes) {
      text.append("\n---- %s%n".formatted(process.name()));
      List<String> lines = process.wholeOutput().lines().toList();
      lines
          .subList(Math.max(0, lines.size() - LAST_LINES), lines.size())
          .forEach(line -> text.append(line).append('\n'));
      text.append(process.nodeStack());
    }
    System.out.println(text);
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    ClassArchive.mayBuild = !context.getTags().contains("quick");
  }

  @Override
  public void afterEach(ExtensionContext context) {
    ClassArchive.mayBuild = true;
    if (!perClass) {
      close();
    }
  }

  @Override
  public void afterAll(ExtensionContext context) {
    close();
  }

  /** Kills all processes. */
  public void killAll() {
    processes.forEach(ReplogProcess::close);
  }

  private synchronized void close() {
    killAll();
    processes.clear();
    if (directory != null && !failed) {
      delete(directory);
    }
    directory = null;
  }

  public static void delete(Path directory) {
    if (!Files.exists(directory)) {
      return;
    }
    try (Stream<Path> tree = Files.walk(directory)) {
      for (Path file : tree.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
