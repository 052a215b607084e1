package io.replog.cli.scenario;

import io.replog.client.Append;
import io.replog.config.SettingType;
import io.replog.config.Spelling;
import java.io.StringReader;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.Node;

/**
 * Parses and validates a scenario script for {@link ScenarioCommand}, before any step runs. Rejects
 * unknown keys, invalid values, and references to unknown nodes, appends or clients. The error
 * message contains the line and the allowed values.
 */
public final class ScenarioReader {
  private static final List<String> ACTIONS =
      List.of(
          "say",
          "start",
          "stop",
          "kill",
          "pause",
          "resume",
          "delay",
          "errors",
          "drop",
          "diskFull",
          "fsyncDelay",
          "partition",
          "heal",
          "wait",
          "append",
          "waits",
          "answered",
          "read",
          "status",
          "equal",
          "logged",
          "write",
          "written");
  private static final int MAX_MASTERS = 5;
  private static final int MAX_SECONDARIES = 9;
  private static final int MAX_STEPS = 1000;
  private static final int MAX_CHARACTERS = 1 << 20;

  /** A space from a web page or a word processor, in an indentation or after a dash or colon. */
  private static final Pattern FALSE_SPACE = Pattern.compile("(?m)(?:^[ -]*+|:)([\\p{Zs}&&[^ ]])");

  private final String source;
  private final double pace;

  /** Names of the background appends whose response no step has checked yet. */
  private final Set<String> pending = new HashSet<>();

  private final Set<String> writers = new HashSet<>();
  private Scenario.Cluster cluster = new Scenario.Cluster(1, List.of(), List.of());

  private ScenarioReader(String source, double pace) {
    this.source = source;
    this.pace = pace;
  }

  /**
   * Parses a script.
   *
   * @param source name or file of the script, for error messages
   * @param pace factor for all delays, waits and expected minimum times; timeouts do not change
   */
  public static Scenario read(String source, String text, double pace) throws BadScriptException {
    try {
      return new ScenarioReader(source, pace).read(text);
    } catch (BadScriptException e) {
      Matcher space = FALSE_SPACE.matcher(text);
      if (!space.find()) {
        throw e;
      }
      int character = space.group(1).charAt(0);
      throw new BadScriptException(
          source,
          (int) text.substring(0, space.end()).lines().count(),
          "YAML does not take U+%04X %s for a space; replace it (%s)"
              .formatted(character, Character.getName(character), e.getMessage()));
    }
  }

  private Scenario read(String text) throws BadScriptException {
    YamlObject script = new YamlObject(source, "the script", parsed(text));
    String title = script.requiredText("title");
    String about = Objects.requireNonNullElse(script.text("about"), "");
    YamlObject needed = script.map("cluster");
    if (needed != null) {
      cluster = cluster(needed);
    } else {
      cluster = new Scenario.Cluster(1, List.of(Duration.ZERO, Duration.ZERO), List.of());
    }
    List<YamlObject> written = script.maps("steps", "a step");
    script.rejectUnknown();
    if (written.isEmpty() || written.size() > MAX_STEPS) {
      throw script.wrong("'steps' must have 1 to " + MAX_STEPS + " steps");
    }
    List<Step> steps = new ArrayList<>();
    for (YamlObject one : written) {
      steps.add(step(one));
    }
    return new Scenario(source, title.strip(), about.strip(), cluster, List.copyOf(steps));
  }

  private Node parsed(String text) throws BadScriptException {
    LoaderOptions limits = new LoaderOptions();
    limits.setCodePointLimit(MAX_CHARACTERS);
    limits.setMaxAliasesForCollections(0);
    Node root;
    try {
      root = new Yaml(limits).compose(new StringReader(text));
    } catch (MarkedYAMLException e) {
      int line = e.getProblemMark() == null ? 1 : e.getProblemMark().getLine() + 1;
      throw new BadScriptException(source, line, "invalid YAML: " + e.getProblem());
    } catch (YAMLException e) {
      throw new BadScriptException(source, 1, "invalid YAML: " + e.getMessage());
    }
    if (root == null) {
      throw new BadScriptException(source, 1, "the script is empty");
    }
    return root;
  }

  private Scenario.Cluster cluster(YamlObject map) throws BadScriptException {
    Long masters = map.number("masters", 1, MAX_MASTERS);
    Long secondaries = map.number("secondaries", 1, MAX_SECONDARIES);
    List<Duration> delays = Objects.requireNonNullElse(map.durations("delays"), List.of());
    List<String> down = Objects.requireNonNullElse(map.texts("down"), List.of());
    map.rejectUnknown();
    int count = secondaries == null ? Math.max(2, delays.size()) : secondaries.intValue();
    if (delays.size() > count) {
      throw map.wrong("'delays' has more values than the cluster has secondaries (" + count + ")");
    }
    List<Duration> all = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      all.add(i < delays.size() ? paced(delays.get(i)) : Duration.ZERO);
    }
    Scenario.Cluster read =
        new Scenario.Cluster(
            masters == null ? 1 : masters.intValue(), List.copyOf(all), List.copyOf(down));
    for (String node : down) {
      if (!read.nodes().contains(node)) {
        throw map.wrong(
            "'down' contains the unknown node '%s'".formatted(node)
                + Suggestion.ending(node, read.nodes()));
      }
    }
    if (down.contains("master-0")) {
      throw map.wrong("'down' must not contain master-0, because it creates the log");
    }
    return read;
  }

  private Duration paced(Duration length) {
    return Duration.ofMillis(Math.round(length.toMillis() * pace));
  }

  private Step step(YamlObject map) throws BadScriptException {
    List<String> actions =
        map.names().stream()
            .flatMap(name -> ACTIONS.stream().filter(name::equalsIgnoreCase))
            .toList();
    if (actions.size() != 1) {
      String first = map.names().stream().findFirst().orElse("");
      throw map.wrong(
          actions.isEmpty()
              ? "a step with %s has no action".formatted(String.join(", ", map.names()))
                  + Suggestion.ending(first, ACTIONS)
              : "a step must have one action, not " + String.join(" and ", actions));
    }
    Step step = step(map, actions.getFirst());
    map.rejectUnknown();
    return step;
  }

  private Step step(YamlObject map, String action) throws BadScriptException {
    int line = map.line();
    return switch (action) {
      case "say" ->
          new Step.Say(
              line,
              map.requiredText("say").strip(),
              Objects.requireNonNullElse(map.text("text"), "").strip());
      case "start" -> new Step.ControlProcess(line, Step.ProcessAction.START, nodes(map, action));
      case "stop" -> new Step.ControlProcess(line, Step.ProcessAction.STOP, nodes(map, action));
      case "kill" -> new Step.ControlProcess(line, Step.ProcessAction.KILL, nodes(map, action));
      case "pause" -> new Step.ControlProcess(line, Step.ProcessAction.PAUSE, nodes(map, action));
      case "resume" -> new Step.ControlProcess(line, Step.ProcessAction.RESUME, nodes(map, action));
      case "delay" ->
          new Step.InjectFault(
              line,
              new Step.Delay(paced(needed(map, "length", map.duration("length")))),
              nodes(map, action));
      case "errors" -> new Step.InjectFault(line, errors(map), nodes(map, action));
      case "drop" ->
          new Step.InjectFault(
              line, new Step.Drop(needed(map, "share", map.share("share"))), nodes(map, action));
      case "diskFull" -> new Step.InjectFault(line, new Step.DiskFull(), nodes(map, action));
      case "fsyncDelay" ->
          new Step.InjectFault(
              line,
              new Step.FsyncDelay(needed(map, "length", map.duration("length"))),
              nodes(map, action));
      case "partition" ->
          new Step.InjectFault(
              line,
              new Step.Partition(map.has("from") ? nodes(map, "from") : List.of()),
              nodes(map, action));
      case "heal" -> new Step.Heal(line, all(map, action) ? List.of() : nodes(map, action));
      case "wait" -> new Step.Wait(line, paced(needed(map, "wait", map.duration("wait"))));
      case "append" -> append(map);
      case "waits" -> new Step.Waits(line, known(map, action, pending), so(map));
      case "answered" -> answered(map);
      case "read" -> read(map);
      case "status" -> status(map);
      case "equal" -> {
        if (!all(map, action)) {
          throw map.wrong("'equal' must have the value all");
        }
        yield new Step.Equal(line, within(map), so(map));
      }
      case "logged" ->
          new Step.Logged(line, node(map, action), map.requiredText("text"), within(map), so(map));
      case "write" -> write(map);
      case "written" -> written(map);
      default -> throw new IllegalStateException(action);
    };
  }

  private static <T> T needed(YamlObject map, String name, @Nullable T value)
      throws BadScriptException {
    if (value == null) {
      throw map.wrong("this step requires '" + name + "'");
    }
    return value;
  }

  private static Step.Errors errors(YamlObject map) throws BadScriptException {
    Double share = map.share("share");
    String phase = map.word("phase", List.of("before", "after"));
    return new Step.Errors(share == null ? 1 : share, "after".equals(phase));
  }

  private static boolean all(YamlObject map, String action) throws BadScriptException {
    List<String> texts = Objects.requireNonNullElse(map.texts(action), List.of());
    return texts.size() == 1 && texts.getFirst().equalsIgnoreCase("all");
  }

  private static Duration within(YamlObject map) throws BadScriptException {
    return Objects.requireNonNullElse(map.duration("within"), ScenarioTimeouts.CHECK);
  }

  private static @Nullable String so(YamlObject map) throws BadScriptException {
    String so = map.text("so");
    return so == null ? null : so.strip();
  }

  private String node(YamlObject map, String name) throws BadScriptException {
    String node = map.requiredText(name);
    check(map, node);
    return node;
  }

  private List<String> nodes(YamlObject map, String name) throws BadScriptException {
    List<String> nodes = Objects.requireNonNullElse(map.texts(name), List.of());
    if (nodes.isEmpty()) {
      throw map.wrong("'" + name + "' must contain a node");
    }
    for (String node : nodes) {
      check(map, node);
    }
    return nodes;
  }

  private void check(YamlObject map, String node) throws BadScriptException {
    Set<String> allowed = new TreeSet<>(cluster.nodes());
    allowed.add("master");
    for (int i = 1; i <= cluster.delays().size(); i++) {
      allowed.add("sub" + i);
    }
    if (!allowed.contains(node)) {
      throw map.wrong("unknown node '" + node + "'" + Suggestion.ending(node, allowed));
    }
  }

  private static String known(YamlObject map, String action, Set<String> names)
      throws BadScriptException {
    String name = map.requiredText(action);
    if (!names.contains(name)) {
      throw map.wrong(
          "'%s' refers to the unknown name '%s'; defined by earlier steps: %s"
              .formatted(
                  action,
                  name,
                  names.isEmpty() ? "none" : String.join(", ", new TreeSet<>(names))));
    }
    return name;
  }

  private Step append(YamlObject map) throws BadScriptException {
    List<String> messages = Objects.requireNonNullElse(map.messages("append"), List.of());
    if (messages.isEmpty()) {
      throw map.wrong("'append' must contain a message");
    }
    Append append;
    try {
      append =
          new Append(
              messages, concern(map), map.bool("j"), map.duration("timeout"), map.text("key"));
    } catch (IllegalArgumentException e) {
      throw map.wrong(String.valueOf(e.getMessage()));
    }
    String to = map.has("to") ? node(map, "to") : "master";
    String as = map.text("as");
    YamlObject expect = map.map("expect");
    if (as != null) {
      if (expect != null) {
        throw map.wrong(
            "a step with 'as' cannot have 'expect'; put it into the step 'answered: " + as + "'");
      }
      if (!pending.add(as)) {
        throw map.wrong("'as: " + as + "' is already used");
      }
    }
    return new Step.Post(
        map.line(),
        append,
        to,
        as,
        expect == null ? ExpectedResponse.WRITE_CONCERN_MET : expected(expect),
        so(map));
  }

  private static @Nullable String concern(YamlObject map) throws BadScriptException {
    return map.value("w", SettingType.copiesOr("majority", "all"));
  }

  private Step answered(YamlObject map) throws BadScriptException {
    String name = known(map, "answered", pending);
    YamlObject expect = map.map("expect");
    pending.remove(name);
    return new Step.Answered(
        map.line(),
        name,
        expect == null ? ExpectedResponse.WRITE_CONCERN_MET : expected(expect),
        so(map));
  }

  private ExpectedResponse expected(YamlObject map) throws BadScriptException {
    List<Integer> statuses = new ArrayList<>();
    for (String text : Objects.requireNonNullElse(map.texts("status"), List.of("201"))) {
      String status =
          Spelling.wholeNumber(text).map(String::valueOf).orElse(text.toLowerCase(Locale.ROOT));
      if (!status.matches("none|[2-5]\\d\\d")) {
        throw map.wrong("'status' contains '" + status + "'; allowed are HTTP statuses and none");
      }
      statuses.add(status.equals("none") ? AppendResult.NONE : Integer.parseInt(status));
    }
    Duration atLeast = map.duration("atLeast");
    ExpectedResponse expected =
        new ExpectedResponse(
            List.copyOf(statuses),
            map.text("problem"),
            map.number("sequence", 1, Long.MAX_VALUE),
            map.bool("replayed"),
            map.number("copies", 0, MAX_SECONDARIES + 1),
            map.has("on") ? nodes(map, "on") : List.of(),
            atLeast == null ? null : paced(atLeast),
            Objects.requireNonNullElse(map.duration("within"), ScenarioTimeouts.RESPONSE));
    map.rejectUnknown();
    return expected;
  }

  private Step read(YamlObject map) throws BadScriptException {
    YamlObject expect = map.map("expect");
    Step.ExpectedMessages listed = null;
    if (expect != null) {
      listed =
          new Step.ExpectedMessages(
              expect.messages("messages"),
              expect.messages("beginningOf"),
              Objects.requireNonNullElse(expect.messages("contains"), List.of()),
              Objects.requireNonNullElse(expect.messages("without"), List.of()),
              within(expect));
      expect.rejectUnknown();
    }
    return new Step.ReadMessages(
        map.line(),
        all(map, "read") ? cluster.nodes() : nodes(map, "read"),
        map.word("concern", List.of("local", "majority", "linearizable")),
        listed,
        so(map));
  }

  private Step status(YamlObject map) throws BadScriptException {
    String node = node(map, "status");
    String so = so(map);
    YamlObject expect = map.map("expect");
    if (expect == null) {
      map.rejectUnknown(); // probably a misspelled 'expect'
      throw map.wrong("this step requires 'expect'");
    }
    Map<String, String> facts = new LinkedHashMap<>();
    for (StatusFact fact : StatusFact.values()) {
      String value =
          fact.possible().isEmpty()
              ? expect.text(fact.word)
              : expect.word(fact.word, fact.possible());
      if (value != null) {
        facts.put(fact.word, value);
      }
    }
    Duration within = within(expect);
    expect.rejectUnknown();
    if (facts.isEmpty()) {
      throw expect.wrong(
          "'expect' must contain at least one of " + String.join(", ", StatusFact.words()));
    }
    return new Step.Status(map.line(), node, Map.copyOf(facts), within, so);
  }

  private Step write(YamlObject map) throws BadScriptException {
    String name = map.requiredText("write");
    if (!writers.add(name)) {
      throw map.wrong("'write: " + name + "' is already used");
    }
    return new Step.Write(
        map.line(),
        name,
        Objects.requireNonNullElse(concern(map), "majority"),
        Objects.requireNonNullElse(map.duration("every"), Duration.ofMillis(50)));
  }

  private Step written(YamlObject map) throws BadScriptException {
    String name = known(map, "written", writers);
    Long count = map.number("count", 1, 1_000_000);
    return new Step.Written(
        map.line(), name, count == null ? 1 : count, map.duration("silence"), within(map), so(map));
  }
}
