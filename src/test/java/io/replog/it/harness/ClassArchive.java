package io.replog.it.harness;

import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;

import io.replog.Training;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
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
 * The JVM's ahead-of-time caches of a jar's classes, with which it starts in less than half the
 * time. The tests start hundreds of JVMs, and build each cache once.
 *
 * <p>A JVM loads all classes of its cache at the start, so commands get a small cache of their own.
 * The cache of a release stays beside its jar, for later runs and other checkouts.
 */
final class ClassArchive {
  private static final String COMPACT = "-XX:+UseCompactObjectHeaders";
  private static final String USE_CACHE = "-XX:AOTCache=";
  private static final String MAKE_CACHE = "-XX:AOTCacheOutput=";
  private static final String TOKEN = "training-token-0123456789";

  /** The last three start nodes, which inherit the JVM's options. */
  private static final Set<String> NODE_COMMANDS =
      Set.of("master", "secondary", "cluster", "demo", "scenario");

  private static final Set<Path> TRIED = new HashSet<>();

  /** False during a test that starts too few JVMs to repay the build of a cache. */
  static volatile boolean mayBuild = true;

  private final Path jar;
  private final boolean isCurrent;
  private final List<String> layout;
  private final Path ofNodes;
  private final Path ofCommands;

  private ClassArchive(Path jar, List<String> jvm) throws IOException {
    this.jar = jar;
    this.isCurrent = jar.equals(ReplogProcess.jar());
    this.layout = jvm.contains(COMPACT) ? List.of(COMPACT) : List.of();
    String name =
        "%d-%d-%d-%x"
            .formatted(
                Files.size(jar),
                Files.getLastModifiedTime(jar).toMillis(),
                layout.size(),
                (ReplogProcess.java() + " " + Runtime.version()).hashCode());
    Path parent =
        isCurrent ? Files.createDirectories(Processes.PARENT).toAbsolutePath() : jar.getParent();
    this.ofNodes = parent.resolve(name + "-node.jsa");
    this.ofCommands = parent.resolve(name + "-command.jsa");
  }

  /**
   * Returns the JVM options that use a cache; no options if there is none.
   *
   * @param jar an absolute path without symbolic links
   * @param jvm the other options; compact object headers need a cache of their own
   * @param arguments those of the program, or none if they are not known yet
   */
  static synchronized List<String> options(Path jar, List<String> jvm, List<String> arguments) {
    try {
      ClassArchive archive = new ClassArchive(jar, jvm);
      if (mayBuild && TRIED.add(archive.ofNodes)) {
        archive.buildUnlessPresent();
      }
      return archive.optionsFor(arguments);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new AssertionError("interrupted", e);
    }
  }

  /** Returns whether this JVM option names a cache. */
  static boolean isOption(String option) {
    return option.startsWith(USE_CACHE);
  }

  private List<String> optionsFor(List<String> arguments) {
    boolean isCommand = !arguments.isEmpty() && !NODE_COMMANDS.contains(arguments.getFirst());
    Path cache = isCommand && Files.exists(ofCommands) ? ofCommands : ofNodes;
    return Files.exists(cache) ? List.of(USE_CACHE + cache) : List.of();
  }

  /** Waits if another JVM that runs tests builds the same caches. */
  private void buildUnlessPresent() throws IOException, InterruptedException {
    try (FileChannel file = FileChannel.open(Path.of(ofNodes + ".lock"), CREATE, WRITE);
        var _ = file.lock()) {
      if (!Files.exists(ofNodes)) {
        build();
      }
    }
  }

  /** Records the classes of a master with TLS, tokens and an archive that serves and stops. */
  private void build() throws IOException, InterruptedException {
    int port = Ports.free(2);
    Path work = Files.createTempDirectory(ofNodes.getParent(), "archive-");
    Path made = work.resolve("node.jsa");
    List<String> master = new ArrayList<>(List.of(MAKE_CACHE + made));
    // with a secondary in the same JVM
    master.addAll(List.of("-cp", "" + jar, Training.class.getName()));
    master.addAll(List.of("" + (port + 1), work + "/secondary"));
    master.addAll(List.of("master", "--secondaries", "" + TestNode.url(port + 1)));
    master.addAll(List.of("--port", "" + port, "--data", work + "/master"));
    Process process = start(master, settings(work), work);
    try {
      NodeApi api = new NodeApi(TestNode.url(port), TOKEN);
      Wait.until("the training in " + work + " is ready", TestNode.TO_LOAD, api::isReady);
      use(api);
      if (isCurrent && layout.isEmpty()) {
        Path ofStatus = work.resolve("command.jsa");
        List<String> status =
            List.of(MAKE_CACHE + ofStatus, "-jar", "" + jar, "status", "--url", "" + api.url());
        keep(start(status, Map.of("REPLOG_TOKEN", TOKEN), work), ofStatus, ofCommands);
      }
      process.destroy();
      keep(process, made, ofNodes);
    } finally {
      process.destroyForcibly();
    }
    if (Files.exists(ofNodes)) {
      Processes.delete(work);
    } else {
      System.out.println("no cache of classes, starts are slower; see " + work);
    }
  }

  private static Map<String, String> settings(Path work) throws IOException {
    Path secret = Files.writeString(work.resolve("secret"), "s".repeat(40));
    Path tokens = Files.writeString(work.resolve("tokens"), "training operate " + TOKEN);
    return Map.of(
        "REPLOG_FAULTS_ENABLED",
        "true",
        "REPLOG_CLUSTER_SECRET_FILE",
        secret.toString(),
        "REPLOG_AUTH_TOKENS_FILE",
        tokens.toString(),
        "REPLOG_TLS_REQUIRED",
        "false",
        "REPLOG_ARCHIVE_URL",
        work.resolve("archive").toUri().toString(),
        "REPLOG_ARCHIVE_INTERVAL",
        "200ms");
  }

  private Process start(List<String> arguments, Map<String, String> environment, Path work)
      throws IOException {
    List<String> command = new ArrayList<>(List.of(ReplogProcess.java().toString()));
    command.addAll(ReplogProcess.SMALL);
    // a cache may outlive the machine's processor
    command.addAll(List.of("-XX:-AOTAdapterCaching", "-XX:-AOTStubCaching"));
    command.addAll(layout);
    command.addAll(arguments);
    return ReplogProcess.builder(command, environment)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.appendTo(work.resolve("output").toFile()))
        .start();
  }

  private void use(NodeApi api) {
    Wait.until(
        "the training appends",
        TestNode.TO_START,
        () -> api.append(Append.of("m").w("all")).status() == 201);
    api.append(Append.batch(List.of("a", "b")).key("k").timeoutMs(60_000)).expect(201);
    api.messages();
    api.records();
    api.cluster();
    for (String path :
        List.of(
            "/secondaries",
            "/health/liveness",
            "/hash/1",
            "/cluster/verify",
            "/prometheus",
            "/messages?concern=majority")) {
      api.get(path).expect(200);
    }
    api.put("/v1/stream/training", "[1]").expect(201);
    api.post("/v1/stream/training", "2").expect(204);
    api.get("/v1/stream/training").expect(200);
  }

  /** Waits until a JVM has written its cache and has ended. */
  private static void keep(Process process, Path made, Path archive)
      throws IOException, InterruptedException {
    try {
      if (process.waitFor(5, TimeUnit.MINUTES) && Files.exists(made)) {
        Files.move(made, archive, StandardCopyOption.ATOMIC_MOVE);
      }
    } finally {
      process.destroyForcibly();
    }
  }
}
