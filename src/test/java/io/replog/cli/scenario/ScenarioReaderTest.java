package io.replog.cli.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.SequenceInputStream;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.FieldSource;

/** Tests the parser of scenario scripts and its error messages. */
class ScenarioReaderTest {
  static final List<String> NAMES = ScenarioFiles.NAMES;

  private static Scenario read(String steps) throws BadScriptException {
    return ScenarioReader.read("s", "title: t\nsteps:\n" + steps, 1);
  }

  @ParameterizedTest
  @FieldSource("NAMES")
  void builtInScenariosAreValid(String name) throws BadScriptException {
    Scenario scenario = ScenarioReader.read(name, ScenarioFiles.text(name), 0.2);

    assertThat(scenario.steps()).hasSizeGreaterThan(5);
    assertThat(scenario.about()).isNotEmpty();
    assertThat(ScenarioFiles.text(name).lines())
        .allSatisfy(line -> assertThat(line).hasSizeLessThan(101));
  }

  @ParameterizedTest
  @CsvSource({
    "'title:_t|steps:|- say: a', 1",
    "'title: t|steps:|-_say: a', 3",
    "'title: t|steps:|- say:_a', 3"
  })
  void namesANoBreakSpaceAndItsLine(String script, int line) {
    assertThatThrownBy(
            () -> ScenarioReader.read("s", script.replace('_', '\u00a0').replace('|', '\n'), 1))
        .hasMessageStartingWith("s, line " + line + ": YAML does not take U+00A0 NO-BREAK SPACE");
  }

  @Test
  void aNoBreakSpaceInATextStays() throws BadScriptException {
    assertThat(ScenarioReader.read("s", "title: a:\u00a0b\nsteps:\n- say: c", 1).title())
        .isEqualTo("a:\u00a0b");
  }

  /** Any copies meet a write concern, and a secondary can fsync before the master does. */
  @ParameterizedTest
  @FieldSource("NAMES")
  void aScenarioNamesCopiesOnlyIfOtherNodesCannotGetTheMessage(String name)
      throws BadScriptException {
    Scenario scenario = ScenarioReader.read(name, ScenarioFiles.text(name), 1);
    Set<String> partitioned = new HashSet<>();
    for (Step step : scenario.steps()) {
      if (step instanceof Step.InjectFault(_, Step.Partition _, List<String> nodes)) {
        partitioned.addAll(nodes);
      } else if (step instanceof Step.Post post && scenario.cluster().down().isEmpty()) {
        assertThat(post.expected().on()).as("line %d", post.line()).isSubsetOf(partitioned);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "lost-write, master-1",
    "failover, master-1",
    "acceptance, master-0",
    "split-brain, master-0"
  })
  void theDashboardIsThatOfANodeThatKeepsRunning(String name, String node)
      throws BadScriptException {
    assertThat(ScenarioReader.read(name, ScenarioFiles.text(name), 1).steadyNode()).isEqualTo(node);
  }

  @Test
  void aNodeThatIsStoppedByItsOtherNameDoesNotKeepRunning() throws BadScriptException {
    assertThat(read("  - kill: [master, sub1]\n").steadyNode()).isEqualTo("secondary-1");
  }

  @Test
  void linesTypedBeforeAPromptDoNotAnswerIt() throws IOException {
    InputStream in =
        new SequenceInputStream(
            new ByteArrayInputStream("\n\n".getBytes(UTF_8)),
            new ByteArrayInputStream("later\n".getBytes(UTF_8)));
    ScenarioRun.discardTyped(in);
    assertThat(in.readAllBytes()).asString(UTF_8).isEqualTo("later\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          - explode: master             | s, line 3: a step with explode has no action; allowed are say, start
          - {kill: master-0, heal: all} | s, line 3: a step must have one action, not kill and heal
          - cut: master-0               | s, line 3: a step with cut has no action; did you mean 'partition'? Allowed are say, start
          - apend: a                    | s, line 3: a step with apend has no action; did you mean 'append'? Allowed are
          - {append: a, expect: 201}    | s, line 3: 'expect' must be a mapping, such as {status: 201}
          - kill: master-7              | s, line 3: unknown node 'master-7'; did you mean 'master-0'? Allowed are master, master-0, secondary-0
          - {append: a, keys: 2}        | s, line 3: unknown member 'keys' in a step; did you mean 'key'? Allowed are append, as, expect, j, key, so, timeout, to, w
          - {append: a, w: many}        | s, line 3: 'w' is 'many'; it must be a number from 1 to 1000, majority or all
          - {append: a, j: yes}         | s, line 3: 'j' is 'yes'; it must be true or false
          - {append: a, timeout: 5}     | s, line 3: 'timeout' is '5'; it must be a duration such as 500ms
          - {append: a, expect: {status: 42}} | s, line 3: 'status' contains '42'; allowed are HTTP statuses and none
          - {append: a, expect: {sequenze: 1}} | s, line 3: unknown member 'sequenze' in 'expect'; did you mean 'sequence'? Allowed are atLeast, copies, on,
          - waits: m                    | s, line 3: 'waits' refers to the unknown name 'm'; defined by earlier steps: none
          - {errors: sub1, share: 2}    | s, line 3: 'share' is '2'; it must be a share from 0 to 1
          - {status: master, expect: {}} | s, line 3: 'expect' must contain at least one of role, mode,
          - fsyncDelay: sub1            | s, line 3: this step requires 'length'
          - {status: sub1, expect: {condition: ill}} | s, line 3: 'condition' is 'ill'
          - {wait: 1s, wait: 2s}        | s, line 3: 'wait' is defined twice
          - {append: [a                 | s, line 4: invalid YAML
          """)
  void errorContainsLineAndAllowedValues(String step, String complaint) {
    assertThatThrownBy(() -> read(step + "\n"))
        .isInstanceOf(BadScriptException.class)
        .hasMessageContaining(complaint);
  }

  @Test
  void errorContainsLineOfMember() {
    assertThatThrownBy(
            () -> read("- wait: 1s\n- append: a\n  w: 1\n  expect:\n    status: [201]\n    x: 1\n"))
        .hasMessageStartingWith("s, line 8: unknown member 'x' in 'expect'");
  }

  @Test
  void paceLeavesTheDelayOfFsyncs() throws BadScriptException {
    String script = "title: t\nsteps:\n- {fsyncDelay: sub1, length: 6s}";
    assertThat(ScenarioReader.read("s", script, 0.2).steps())
        .containsExactly(
            new Step.InjectFault(3, new Step.FsyncDelay(Duration.ofSeconds(6)), List.of("sub1")));
  }

  @Test
  void rejectsEmptyScript() {
    assertThatThrownBy(() -> ScenarioReader.read("s", "", 1)).hasMessageContaining("empty");
    assertThatThrownBy(() -> ScenarioReader.read("s", "title: t\n", 1))
        .hasMessage("s, line 1: the script requires 'steps'");
    assertThatThrownBy(() -> ScenarioReader.read("s", "title: t\nsteps: []\n", 1))
        .hasMessageContaining("1 to 1000 steps");
  }

  @Test
  void paceChangesDelaysAndMinimumTimesButNotTimeouts() throws BadScriptException {
    String script =
        """
        title: t
        cluster: {delays: [1s]}
        steps:
          - append: a
            expect: {atLeast: 1s, within: 5s}
        """;

    Scenario scenario = ScenarioReader.read("s", script, 0.2);

    assertThat(scenario.cluster().delays()).containsExactly(Duration.ofMillis(200), Duration.ZERO);
    assertThat(scenario.steps().getFirst())
        .isInstanceOfSatisfying(
            Step.Post.class,
            post -> {
              assertThat(post.expected().atLeast()).isEqualTo(Duration.ofMillis(200));
              assertThat(post.expected().within()).isEqualTo(Duration.ofSeconds(5));
            });
  }

  @Test
  void detectsRequiredProcessesAndFaults() throws BadScriptException {
    assertThat(read("- kill: master-0\n").needsProcesses()).isTrue();
    assertThat(read("- delay: sub1\n  length: 1s\n").needsProcesses()).isFalse();
    assertThat(read("- delay: sub1\n  length: 1s\n").needsFaults()).isTrue();
    assertThat(read("- append: a\n").needsFaults()).isFalse();
  }

  @Test
  void allNodesAreReadAtOnce() throws BadScriptException {
    assertThat(read("- read: all\n").steps().getFirst())
        .isInstanceOfSatisfying(
            Step.ReadMessages.class,
            step ->
                assertThat(step.nodes()).containsExactly("master-0", "secondary-0", "secondary-1"));
  }

  @Test
  void wrapsTextAtSpaces() {
    assertThat(ScenarioReporter.wrapped("one two three", 7)).containsExactly("one two", "three");
    assertThat(ScenarioReporter.wrapped("a veryveryverylong b", 5))
        .containsExactly("a", "veryveryverylong", "b");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          append: a, j: TRUE, w: Majority | append: a, j: true, w: majority
          Append: a, W: 2.0, timeout: 1S | append: a, w: 2, timeout: 1s
          append: a, key: null, w: ~, to: null, expect: null | append: a
          append: a, expect: {status: [201.0, NONE]} | append: a, expect: {status: [201, none]}
          append: a, expect: {sequence: "+1e0"} | append: a, expect: {sequence: 1}
          append: null | append: "null"
          append: [TRUE, 1.0, ~] | append: ["TRUE", "1.0", "~"]
          read: ALL, concern: Local | read: all, concern: local
          drop: sub1, share: .5 | drop: sub1, share: 0.5
          """)
  void anotherSpellingIsTheSameStep(String spelled, String plain) throws BadScriptException {
    assertThat(read("- {" + spelled + "}")).isEqualTo(read("- {" + plain + "}"));
  }
}
