package io.replog.tooling;

import static java.nio.file.StandardCopyOption.COPY_ATTRIBUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code .ci/run} with a small table, whose parts only print their names. */
@Tag("slow")
@Timeout(300)
@EnabledOnOs(OS.LINUX)
class CiRunTest {
  private static final String TABLE =
      """
      [lint]
      gate = yes
      schedule = first
      [simulator]
      gate = yes
      schedule = background
      tests = sim.*
      [core]
      gate = yes
      tests = AIT
      except = AIT#old
      [k8s-basic]
      needs = cluster
      [upgrades]
      tests = upgrades.*
      """;

  /** A part also runs the command in the variable of its name. */
  private static final String STAND_INS =
      """
      install_tools() { :; }
      prepare_jar() { echo 'ran jar'; eval "${jar:-}"; }
      prepare_releases() { echo 'ran releases'; }
      check() { echo "ran $1"; local name=${1//-/_}; eval "${!name:-}"; }
      """;

  @TempDir private Path checkout;

  @BeforeEach
  void createCheckout() throws IOException {
    write(".gitignore", "*.log\n*.lock\ntarget/\n");
    write(".ci/parts.ini", TABLE);
    write(".ci/checks.sh", STAND_INS);
    write("src/build/releases", "");
    write("src/test/java/io/replog/it/upgrades/AIT.java", "void old() {}");
    // this class has no such need
    write("src/test/java/io/replog/it/upgrades/BIT.java", "Released" + "Jar");
    write("src/test/java/io/replog/FastTest.java", "");
    write("src/test/java/io/replog/sim/SlowTest.java", "@Tag(\"slow\")");
    for (String file : List.of(".ci/run", ".ci/parts", ".ci/needs.sh", "src/build/test-report")) {
      Files.copy(Path.of(file), checkout.resolve(file), COPY_ATTRIBUTES);
    }
  }

  @Test
  void aPartGetsOnlyItsNeedsAndItsTests() throws Exception {
    assertThat(ran(0, ".ci/run core")).isEqualTo("jar core");
    assertThat(ran(0, ".ci/run upgrades core")).isEqualTo("jar core releases upgrades");
    assertThat(run(0, ".ci/parts process core").replace("io/replog/it/upgrades/", ""))
        .isEqualTo("AIT,!AIT#old\n");
    assertThat(run(0, ".ci/parts expected verify")).isEqualTo("FastTest\n");
    assertThat(run(2, ".ci/run cor")).contains("there is no part 'cor'");
  }

  @Test
  void aSubjectHasAllTestsOfItsPackagesAndARunExecutesEachOnce() throws Exception {
    write("src/test/java/io/replog/sim/upgrades/NewTest.java", "@Tag(\"slow\")");
    String printing = "upgrades='echo ran $(parts expected upgrades)' .ci/run ";

    assertThat(ran(0, printing + "upgrades")).endsWith("upgrades AIT AIT.old BIT NewTest");
    assertThat(ran(0, printing + "core upgrades")).endsWith("upgrades AIT.old BIT NewTest");
    assertThat(ran(0, printing + "--shard upgrades")).endsWith("upgrades AIT.old BIT");
    assertThat(run(0, ".ci/parts expected simulator")).isEqualTo("SlowTest NewTest\n");
    assertThat(
            run(0, ".ci/parts --beside core process upgrades")
                .replace("io/replog/it/upgrades/", ""))
        .isEqualTo("AIT#old,BIT\n");
    assertThat(ran(0, ".ci/run --resume --shard upgrades")).isEmpty();
    assertThat(ran(0, ".ci/run --resume upgrades")).endsWith("upgrades");
  }

  @Test
  void changedFilesChooseTheirParts() throws Exception {
    write(".ci/changes.txt", "notes/old*: upgrades\nnotes: core\n");
    write("notes/old ü.md", "");
    String git = "git -c user.name=a -c user.email=a@localhost -c commit.gpgsign=false ";
    run(0, "git init -qb main && git add . && " + git + "commit -qm first");
    assertThat(run(0, ".ci/run --changed")).isEqualTo("ci: no file has changed\n");

    write("notes/new.md", "");
    assertThat(ran(0, ".ci/run --changed")).isEqualTo("lint jar core");
    run(0, "git checkout -qb work && rm notes/new.md && git mv notes/old* notes/moved.md");
    run(0, git + "commit -qm second");
    assertThat(ran(0, ".ci/run --changed")).isEqualTo("lint jar core releases upgrades");

    write("src/test/java/io/replog/it/upgrades/Program.java", "");
    write(".ci/changes.txt", ".ci:");
    write(".ci/parts.ini", TABLE + "minutes = 12");
    assertThat(run(0, ".ci/run --changed HEAD"))
        .contains("at most about 12 min", "ran upgrades")
        .doesNotContain("ran core");
    assertThat(run(1, ".ci/run --changed main"))
        .contains("add a row for these files: notes/moved.md");
    assertThat(run(2, ".ci/run --changed upgrades"))
        .contains("no commit in common with 'upgrades'");
    write(".ci/changes.txt", ".ci: upgrade");
    assertThat(run(1, ".ci/run --changed HEAD")).contains("there is no part 'upgrade'");
  }

  @Test
  void theGateReusesNoResult() throws Exception {
    assertThat(ran(0, ".ci/run")).isEqualTo("lint jar core simulator");
    assertThat(ran(0, ".ci/run")).isEqualTo("lint jar core simulator");
    assertThat(run(2, ".ci/run --resume")).contains("the gate reuses no result");
  }

  @Test
  void everyFailureFailsTheRunAndThatOfALinterEndsIt() throws Exception {
    assertThat(ran(1, "lint=false .ci/run")).isEqualTo("lint");
    assertThat(ran(1, "simulator=false .ci/run")).isEqualTo("lint jar core simulator");
    assertThat(ran(1, "core=false .ci/run core upgrades")).endsWith("upgrades");
    assertThat(ran(1, "jar=false .ci/run core upgrades")).isEqualTo("jar");
    assertThat(run(1, ".ci/run k8s-basic")).contains("k8s-basic (REPLOG_CLUSTER is none)");
  }

  @Test
  void anInterruptedFullSetResumes() throws Exception {
    write(".ci/parts.ini", TABLE.replace("needs = cluster", ""));
    run(143, "simulator='sleep 200' upgrades='kill $$' .ci/run --all-steps");

    assertThat(ran(0, ".ci/run --all-steps --resume")).isEqualTo("jar releases upgrades simulator");
    assertThat(ran(0, ".ci/run --all-steps --resume")).isEmpty();
  }

  @Test
  void onlyTheGatePassesWithoutAPartThatCannotRun() throws Exception {
    write(".ci/parts.ini", TABLE + "[k8s-production]\ngate = yes\nneeds = cluster");

    assertThat(run(0, ".ci/run")).contains("not run: k8s-production (REPLOG_CLUSTER is none)");
    assertThat(run(1, ".ci/run --all-steps"))
        .contains("ran upgrades", "not run: k8s-basic (REPLOG_CLUSTER is none)", "has FAILED");
  }

  @Test
  void theListHasTheMinutesOfEachPart() throws Exception {
    write(".ci/parts.ini", TABLE + "minutes = 12\nabout = old nodes");
    assertThat(run(0, ".ci/run --list")).containsPattern("(?m)^upgrades +full +12 min +old nodes$");
  }

  @Test
  void anEditOrALaterFailureCancelsAResult() throws Exception {
    run(0, ".ci/run lint");
    assertThat(ran(0, "touch new && .ci/run --resume lint")).isEqualTo("lint");
    run(1, "lint=false .ci/run lint");
    assertThat(ran(0, "lint='echo edit >new' .ci/run --resume lint")).isEqualTo("lint");
    assertThat(ran(0, ": >new && .ci/run --resume lint")).isEqualTo("lint");
  }

  @Test
  void aTestWithoutAPartOrAWrongEntryFailsTheGateAtOnce() throws Exception {
    write("src/test/java/io/replog/it/NewIT.java", "");
    assertThat(run(1, ".ci/run")).endsWith("the package of a subject: io.replog.it.NewIT\n");
    write(".ci/parts.ini", TABLE + "  NewIT AIT#gone");
    assertThat(run(1, ".ci/run")).contains("AIT#gone names 0 slow tests");
    write(".ci/parts.ini", TABLE + "  NewIT\nexcept = AIT#old");
    assertThat(run(1, ".ci/run")).endsWith("io.replog.it.upgrades.AIT#old\n");
    write(".ci/parts.ini", TABLE + "  NewIT upgardes.*");
    assertThat(run(1, ".ci/run")).contains("upgardes.* names no package");
    write(".ci/parts.ini", TABLE + "gate = true");
    assertThat(run(1, ".ci/run")).contains("unknown setting 'gate = true'");
    write(".ci/parts.ini", TABLE + "  NewIT");
    write("src/test/java/io/replog/AContract.java", "@Tag(\"slow\")");
    assertThat(run(1, ".ci/run")).contains("no part can name io.replog.AContract");
  }

  @Test
  void aSecondRunWaitsForTheFirst() throws Exception {
    write("hold", "until grep -qs waiting run.log; do sleep 0.1; done; sleep 1; touch ended");
    Path log = checkout.resolve("first.log");
    Process first = start("lint='timeout 200 sh hold' .ci/run lint", log);
    await().atMost(Duration.ofMinutes(2)).until(() -> Files.readString(log).contains("ran lint"));

    assertThat(run(0, "lint='test -f ended' .ci/run lint")).contains("waiting for another run");
    assertThat(first.waitFor()).isZero();
  }

  @Test
  void noCommandInheritsTheLock() throws Exception {
    assertThat(run(0, "lint='ls -l /proc/self/fd/' .ci/run lint"))
        .contains("run.log")
        .doesNotContain("replog-ci.lock");
  }

  private String ran(int exitCode, String command) throws Exception {
    var lines = run(exitCode, command).lines().filter(line -> line.startsWith("ran "));
    return String.join(" ", lines.map(line -> line.substring("ran ".length())).toList());
  }

  private String run(int exitCode, String command) throws Exception {
    Path log = checkout.resolve("run.log");
    int actual = start(command, log).waitFor();
    String output = Files.readString(log);
    assertThat(actual).as(output).isEqualTo(exitCode);
    return output;
  }

  private Process start(String command, Path log) throws IOException {
    var shell = new ProcessBuilder("bash", "-c", command).directory(checkout.toFile());
    shell.environment().put("TMPDIR", "" + checkout);
    shell.environment().put("REPLOG_CLUSTER", "none");
    return shell.redirectErrorStream(true).redirectOutput(log.toFile()).start();
  }

  private void write(String name, String text) throws IOException {
    Files.createDirectories(checkout.resolve(name).getParent());
    Files.writeString(checkout.resolve(name), text);
  }
}
