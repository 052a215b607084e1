package io.replog.it;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A class-data archive (AppCDS) of the jar. A JVM that maps the archive starts in half the time,
 * and the tests start more than a hundred. The archive is built once per jar.
 */
final class ClassArchive {
  private static final Map<Path, List<String>> OPTIONS = new HashMap<>();

  private ClassArchive() {}

  /** Returns the JVM options that use the archive; no options if the JVM could not build it. */
  static synchronized List<String> options(Path jar) {
    return OPTIONS.computeIfAbsent(
        jar,
        _ -> {
          try {
            Path archive = archive(jar);
            if (!Files.exists(archive)) {
              build(jar, archive);
            }
            return Files.exists(archive) ? List.of("-XX:SharedArchiveFile=" + archive) : List.of();
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
        });
  }

  private static Path archive(Path jar) throws IOException {
    String name = "%d-%d.jsa".formatted(Files.size(jar), Files.getLastModifiedTime(jar).toMillis());
    Files.createDirectories(Processes.PARENT);
    return Processes.PARENT.resolve(name).toAbsolutePath();
  }

  /** Records the classes of a master that starts alone, appends, reads and stops. */
  private static void build(Path jar, Path archive) throws IOException {
    int port = Ports.free();
    Path data = Files.createTempDirectory(Processes.PARENT, "archive-").toAbsolutePath();
    Path made = data.resolve("made.jsa");
    List<String> command = new ArrayList<>();
    command.add(ReplogProcess.java().toString());
    command.addAll(ReplogProcess.SMALL);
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
