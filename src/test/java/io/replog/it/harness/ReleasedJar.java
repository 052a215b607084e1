package io.replog.it.harness;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/** The jar of a release, which {@code src/build/released-jars} has built, and its programs. */
public record ReleasedJar(Path path, Processes processes) {
  private static final Duration TO_END = Duration.ofMinutes(2);

  /** Returns the version before this one. Skips the test if its jar is missing. */
  public static ReleasedJar previous(Processes processes) {
    String version;
    try {
      version = Files.readAllLines(Path.of("src/build/releases")).getLast().split(" ", 2)[0];
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    Path path = Path.of("target", "released", version + ".jar").toAbsolutePath();
    assumeTrue(Files.exists(path), "src/build/released-jars has not built " + path);
    return new ReleasedJar(path, processes);
  }

  /** Starts all nodes of a cluster from the release. */
  public TestCluster start(TestCluster.Plan plan) {
    TestCluster cluster = plan.make();
    cluster.nodes().forEach(node -> node.process().setJar(path));
    return cluster.start();
  }

  /** Runs a command of the release, which must succeed. Returns its output. */
  public String run(String... arguments) {
    ReplogProcess command = begin(arguments);
    assertThat(command.awaitExit(TO_END)).as(command.output()).isZero();
    return command.output();
  }

  /** Starts a command of the release. */
  public ReplogProcess begin(String... arguments) {
    ReplogProcess command =
        processes.add("released", ReplogProcess.SMALL, List.of(arguments), Map.of());
    command.setJar(path);
    command.start();
    return command;
  }

  /** Runs a user's program with the Java client of the release. Returns its result. */
  public Object call(Class<? extends Callable<?>> program, Object... arguments) throws Exception {
    URL[] classPath = {
      path.toUri().toURL(), program.getProtectionDomain().getCodeSource().getLocation()
    };
    try (var loader = new URLClassLoader(classPath, ClassLoader.getPlatformClassLoader())) {
      var constructor = loader.loadClass(program.getName()).getConstructors()[0];
      return ((Callable<?>) constructor.newInstance(arguments)).call();
    }
  }
}
