package io.replog.it;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * A class-data archive (AppCDS) of the jar. A JVM that maps the archive starts in half the time,
 * and the tests start more than a hundred. The archive is built once per jar.
 */
final class ClassArchive {
  private static final String COMPACT = "-XX:+UseCompactObjectHeaders";
  private static final Set<Path> TRIED = new HashSet<>();

  private ClassArchive() {}

  /**
   * Returns the JVM options that use the archive; no options if the JVM could not build it.
   *
   * @param jvm the other options; compact object headers need an archive of their own
   */
  static synchronized List<String> options(Path jar, List<String> jvm) {
    List<String> layout = jvm.contains(COMPACT) ? List.of(COMPACT) : List.of();
    try {
      String name =
          "%d-%d-%d.jsa"
              .formatted(Files.size(jar), Files.getLastModifiedTime(jar).toMillis(), layout.size());
      Path archive = Files.createDirectories(Processes.PARENT).resolve(name).toAbsolutePath();
      if (TRIED.add(archive) && !Files.exists(archive)) {
        build(jar, layout, archive);
      }
      return Files.exists(archive) ? List.of("-XX:SharedArchiveFile=" + archive) : List.of();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Records the classes of a master that starts alone, appends, reads and stops. */
  private static void build(Path jar, List<String> layout, Path archive) throws IOException {
    int port = Ports.free();
    Path data = Files.createTempDirectory(Processes.PARENT, "archive-").toAbsolutePath();
    Path made = data.resolve("made.jsa");
    List<String> command = new ArrayList<>();
    command.add(ReplogProcess.java().toString());
    command.addAll(ReplogProcess.SMALL);
    command.addAll(layout);
    command.add("-XX:ArchiveClassesAtExit=" + made);
    command.addAll(List.of("-jar", jar.toString()));
    command.addAll(
        List.of("master", "--port", "" + port, "--data", data.resolve("node").toString()));
    File output = data.resolve("output").toFile();
    Process process =
        ReplogProcess.builder(command, Map.of("REPLOG_FAULTS_ENABLED", "true"))
            .redirectErrorStream(true)
            .redirectOutput(output)
            .start();
    try {
      NodeApi api = new NodeApi(TestNode.url(port));
      Wait.until("the node for the archive is ready: " + output, TestNode.TO_START, api::isReady);
      api.append(Append.of("m").w(1)).expect(201);
      api.messages();
      api.records();
      api.cluster();
      api.get("/secondaries").expect(200);
      process.destroy();
      if (process.waitFor(60, TimeUnit.SECONDS) && Files.exists(made)) {
        Files.move(made, archive, StandardCopyOption.ATOMIC_MOVE);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    } finally {
      process.destroyForcibly();
    }
    if (!Files.exists(archive)) {
      System.out.println("no archive of classes, starts are slower; see " + output);
    } else {
      Processes.delete(data);
    }
  }
}
