package io.replog.it.harness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Runs the code blocks of the manual, each in a directory of its own, with the outside clients. */
public final class PrintedPrograms implements AutoCloseable {
  public static final Path LIBRARIES = Path.of("target", "outside-clients").toAbsolutePath();

  /** Begins a shell's command for a small JVM with the classes of the tests. */
  public static final String JAVA =
      "'%s' -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp '%s'"
          .formatted(
              ReplogProcess.java(),
              Stream.of(System.getProperty("java.class.path").split(File.pathSeparator, -1))
                  .map(entry -> "" + Path.of(entry).toAbsolutePath())
                  .collect(joining(File.pathSeparator)));

  private final Processes processes;
  private final Path authority;
  private final List<Process> started = new ArrayList<>();

  public record Program(Process process, Path directory) {
    public List<String> lines() throws IOException {
      return new String(Files.readAllBytes(directory.resolve("out")), UTF_8).lines().toList();
    }

    public String errors() throws IOException {
      return Files.readString(directory.resolve("err"));
    }

    public void type(String line) throws IOException {
      process.outputWriter(UTF_8).append(line).append('\n').flush();
    }

    /** Sends SIGTERM, and returns the output after the program has succeeded. */
    public List<String> drain() throws IOException, InterruptedException {
      process.toHandle().destroy();
      return finish();
    }

    /** Ends the input, and returns the output after the program has succeeded. */
    public List<String> finish() throws IOException, InterruptedException {
      process.getOutputStream().close();
      assertThat(process.waitFor(2, TimeUnit.MINUTES) && process.exitValue() == 0)
          .as("%s: %s", directory, errors())
          .isTrue();
      return lines();
    }
  }

  /**
   * @param authority the certificate that the programs trust
   */
  public PrintedPrograms(Processes processes, Path authority) {
    this.processes = processes;
    this.authority = authority;
  }

  /** Returns the code blocks of a language between a heading and the next one. */
  public static List<String> blocks(String page, String heading, String language)
      throws IOException {
    String section =
        Files.readString(Path.of("docs", page))
            .split("# " + heading + "\n", 2)[1]
            .split("\n## ", 2)[0];
    return Pattern.compile("(?ms)^```" + language + "\n(.*?)^```")
        .matcher(section)
        .results()
        .map(block -> block.group(1))
        .toList();
  }

  /** Replaces a text that a printed program must have exactly once. */
  public static String replaced(String source, String old, String replacement) {
    assertThat(source).containsOnlyOnce(old);
    return source.replace(old, replacement);
  }

  /** Starts a program of {@code docs/use/recipes.md} against a URL, after a shell's commands. */
  public Program recipe(String heading, String url, String setup) throws IOException {
    return javaScript("use/recipes.md", heading, url, setup);
  }

  /** Starts a program of {@code docs/use/workers.md} in the same way. */
  public Program worker(String heading, String url, String setup) throws IOException {
    return javaScript("use/workers.md", heading, url, setup);
  }

  private Program javaScript(String page, String heading, String url, String setup)
      throws IOException {
    return start(
        "recipe.mjs",
        String.join("\n", blocks(page, heading, "js")),
        "%s REPLOG_URL=%s exec node recipe.mjs".formatted(setup, url));
  }

  /** Saves a file and starts a shell line, which must end with an {@code exec}. */
  public synchronized Program start(String file, String source, String line) throws IOException {
    Path directory = Files.createDirectories(processes.newDirectory(file));
    Files.writeString(directory.resolve(file), source);
    for (String name : List.of("node_modules", "venv", "go.mod", "go.sum")) {
      Files.createSymbolicLink(directory.resolve(name), LIBRARIES.resolve(name));
    }
    var environment =
        Map.of(
            "NODE_EXTRA_CA_CERTS",
            "" + authority,
            "SSL_CERT_FILE",
            "" + authority,
            "no_proxy",
            "*");
    started.add(
        ReplogProcess.builder(List.of("bash", "-euc", line), environment)
            .directory(directory.toFile())
            .redirectOutput(directory.resolve("out").toFile())
            .redirectError(directory.resolve("err").toFile())
            .start());
    return new Program(started.getLast(), directory);
  }

  @Override
  public synchronized void close() {
    for (Process process : started) {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly().onExit().join();
    }
  }
}
