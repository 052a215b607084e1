package io.replog.it.clients;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.it.harness.Json;
import io.replog.it.harness.PackageDriver;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.Processes;
import io.replog.it.harness.ReleasedJar;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Phaser;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Plays the programs of {@code client-outcomes.json}, and seeded ones, with each client library.
 * All programs run at once, and share the backups and restores of one node.
 */
@Tag("slow")
@Timeout(600)
class ClientProgramsIT {
  private static final int SEEDS = 12;

  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private final List<PackageDriver> drivers = new ArrayList<>();

  private interface Script {
    void play(ClientProgram program) throws IOException;
  }

  private record Run(String name, PackageDriver driver, Script script) {}

  @BeforeEach
  void requireLibraries() {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
  }

  @AfterEach
  void stopDrivers() {
    drivers.forEach(PackageDriver::close);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void eachProgramOfTheTableHasItsResultAlsoAtAReleasedNode(boolean isReleased) throws Exception {
    Json table = Json.parse(Files.readString(Path.of("src/test/resources/client-outcomes.json")));
    List<Run> runs = new ArrayList<>();
    for (String library : Libraries.NAMES) {
      PackageDriver shared = startDriver(library);
      for (Json one : table.list("programs")) {
        if (!(one.has("isForPackages") && library.equals("java"))
            && !(one.has("hasClose") && library.equals("typescript"))) {
          boolean ends = one.text("steps").endsWith("end program");
          PackageDriver driver = ends ? startDriver(library) : shared;
          runs.add(new Run(one.text("name"), driver, program -> play(one, program)));
        }
      }
    }
    TestCluster.Plan plan = plan();
    TestCluster cluster =
        isReleased ? ReleasedJar.previous(processes).start(plan) : plan.make().start();
    playAll(runs, cluster.awaitActive(), plan().make().start().awaitActive());
  }

  @Test
  void noProducerGoesOnBehindALossAndNoneStopsWithoutOne() throws Exception {
    long firstSeed = Long.getLong("seed", 1);
    List<Run> runs = new ArrayList<>();
    List<Set<String>> losses = new ArrayList<>();
    for (String library : Libraries.NAMES) {
      PackageDriver driver = startDriver(library);
      Set<String> noticed = ConcurrentHashMap.newKeySet();
      losses.add(noticed);
      for (int i = 0; i < SEEDS; i++) {
        long seed = firstSeed + i;
        boolean hasCreate = !library.equals("java");
        Script script = program -> new SeededProgram(program, hasCreate, seed, noticed).run();
        runs.add(new Run("seed " + seed, driver, script));
      }
    }
    TestNode node = plan().make().start().awaitActive();
    playAll(runs, node, node);

    assertThat(losses)
        .allSatisfy(one -> assertThat(one).containsOnly("delete", "expire", "restore"));
  }

  private static void play(Json expected, ClientProgram program) throws IOException {
    Json error = null;
    for (String step : expected.text("steps").split("; ", -1)) {
      assertThat(error).as("the failure before the step %s", step).isNull();
      error = program.take(step);
    }
    assertThat(error == null ? null : error.text("name"))
        .as("%s", error)
        .isEqualTo(expected.has("error") ? expected.text("error") : null);
    var values = expected.node().get("values");
    if (expected.has("body")) {
      assertThat(program.body()).isEqualTo(expected.text("body"));
    } else if (values.isNumber()) {
      assertThat(program.values())
          .isEqualTo(IntStream.range(0, values.getIntValue()).mapToObj(String::valueOf).toList());
    } else {
      assertThat(program.values()).isEqualTo(values.isNull() ? null : expected.strings("values"));
    }
    if (expected.has("elsewhere")) {
      assertThat(program.valuesElsewhere()).isEqualTo(expected.strings("elsewhere"));
    }
    if (expected.has("reads")) {
      assertThat(program.reads()).isEqualTo(expected.number("reads"));
    }
  }

  private void playAll(List<Run> runs, TestNode node, TestNode elsewhere) {
    Path backup = processes.newDirectory("backup");
    Phaser restarts =
        new Phaser(runs.size()) {
          @Override
          protected boolean onAdvance(int phase, int parties) {
            if (parties > 0) {
              String command =
                  phase % 2 == 0 ? "cp -a '%s' '%s'" : "rm -r '%1$s' && mv '%2$s' '%1$s'";
              node.process().stop();
              Processes.Finished run =
                  processes.shell(Map.of(), command.formatted(node.data(), backup));
              assertThat(run.exitCode()).as(run.err()).isZero();
              node.start();
              node.awaitReady();
            }
            return parties == 0;
          }
        };
    List<Executable> results = new ArrayList<>();
    try (var threads = Executors.newCachedThreadPool()) {
      for (Run run : runs) {
        Future<?> end =
            threads.submit(
                () -> {
                  try (var program = new ClientProgram(run.driver, node, elsewhere, restarts)) {
                    run.script.play(program);
                  } catch (AssertionError | IOException | RuntimeException e) {
                    throw new AssertionError(run.driver + ", " + run.name + ": " + e, e);
                  } finally {
                    restarts.arriveAndDeregister();
                  }
                });
        results.add(end::get);
      }
    }
    assertAll(results);
  }

  private TestCluster.Plan plan() {
    return TestCluster.with(processes).secondaries(0).setting("REPLOG_COMPACTION_ENABLED", "true");
  }

  private PackageDriver startDriver(String library) throws IOException {
    drivers.add(Libraries.startDriver(library, processes));
    return drivers.getLast();
  }
}
