package io.replog.cli.scenario;

import io.replog.config.SettingType;
import io.replog.config.Spelling;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * A YAML mapping in a scenario script, from which {@link ScenarioReader} reads the values. Getters
 * return null if the key is missing or null, and throw an exception with the line number if the
 * value is not valid. {@link #rejectUnknown} rejects all keys that were not read. Keys and keywords
 * ignore letter case.
 */
final class YamlObject {
  private static final Pattern LENGTH = Pattern.compile("(\\d{1,9}(?:\\.\\d{1,3})?) ?(ms|s|m)");
  private static final int MAX_ITEMS = 1000;

  private final String source;
  private final String what;
  private final int line;
  private final Map<String, Node> members = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
  private final Set<String> names = new LinkedHashSet<>();
  private final Set<String> asked = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);

  YamlObject(String source, String what, Node node) throws BadScriptException {
    this.source = source;
    this.what = what;
    this.line = line(node);
    if (!(node instanceof MappingNode mapping)) {
      boolean isStatus = node instanceof ScalarNode text && text.getValue().matches("[2-5]\\d\\d");
      String example = isStatus ? "{status: 201}" : "'name: value'";
      throw wrong(node, what + " must be a mapping, such as " + example);
    }
    for (NodeTuple tuple : mapping.getValue()) {
      if (!(tuple.getKeyNode() instanceof ScalarNode key)) {
        throw wrong(tuple.getKeyNode(), "the key must be a string");
      }
      if (members.putIfAbsent(key.getValue(), tuple.getValueNode()) != null) {
        throw wrong(key, "'" + key.getValue() + "' is defined twice");
      }
      names.add(key.getValue());
    }
  }

  static int line(Node node) {
    return node.getStartMark().getLine() + 1;
  }

  int line() {
    return line;
  }

  Set<String> names() {
    return names;
  }

  BadScriptException wrong(String why) {
    return new BadScriptException(source, line, why);
  }

  private BadScriptException wrong(Node node, String why) {
    return new BadScriptException(source, line(node), why);
  }

  /** Returns the value and marks the key as read. */
  private @Nullable Node node(String name) {
    Node node = literal(name);
    return node == null || node.getTag().equals(Tag.NULL) ? null : node;
  }

  /** Like {@link #node}, for the user's own text, which may be the word null. */
  private @Nullable Node literal(String name) {
    asked.add(name);
    return members.get(name);
  }

  /** Returns whether the key exists, and marks it as read. */
  boolean has(String name) {
    return node(name) != null;
  }

  @Nullable YamlObject map(String name) throws BadScriptException {
    Node node = node(name);
    return node == null ? null : new YamlObject(source, "'" + name + "'", node);
  }

  @Nullable String text(String name) throws BadScriptException {
    Node node = node(name);
    return node == null ? null : scalar(name, node);
  }

  /** Returns the text of a required key. */
  String requiredText(String name) throws BadScriptException {
    Node node = literal(name);
    if (node == null) {
      throw wrong(what + " requires '" + name + "'");
    }
    return scalar(name, node);
  }

  private String scalar(String name, Node node) throws BadScriptException {
    if (node instanceof ScalarNode scalar) {
      return scalar.getValue();
    }
    throw wrong(node, "'" + name + "' must be a single value");
  }

  /** Returns one of the allowed words. */
  @Nullable String word(String name, List<String> allowed) throws BadScriptException {
    return value(
        name,
        text -> allowed.stream().filter(text::equalsIgnoreCase).findFirst(),
        "one of " + String.join(", ", allowed));
  }

  @Nullable Long number(String name, long least, long most) throws BadScriptException {
    return value(
        name,
        text -> Spelling.wholeNumber(text).filter(number -> number >= least && number <= most),
        "a whole number from " + least + " to " + most);
  }

  @Nullable Double share(String name) throws BadScriptException {
    return value(
        name,
        text ->
            Spelling.number(text)
                .map(BigDecimal::doubleValue)
                .filter(share -> share >= 0 && share <= 1),
        "a share from 0 to 1");
  }

  @Nullable Boolean bool(String name) throws BadScriptException {
    return value(name, SettingType.bool());
  }

  @Nullable Duration duration(String name) throws BadScriptException {
    return value(name, YamlObject::asLength, "a duration such as 500ms, 2s or 1.5s");
  }

  private static Optional<Duration> asLength(String text) {
    Matcher matcher = LENGTH.matcher(text.toLowerCase(Locale.ROOT));
    if (!matcher.matches()) {
      return Spelling.wholeNumber(text).filter(number -> number == 0).map(Duration::ofMillis);
    }
    double unit =
        switch (matcher.group(2)) {
          case "ms" -> 1;
          case "s" -> 1000;
          default -> 60_000;
        };
    return Optional.of(Duration.ofMillis(Math.round(Double.parseDouble(matcher.group(1)) * unit)));
  }

  <T> @Nullable T value(String name, SettingType<T> type) throws BadScriptException {
    return value(name, type::read, type.allowed());
  }

  private <T> @Nullable T value(String name, Function<String, Optional<T>> form, String allowed)
      throws BadScriptException {
    Node node = node(name);
    if (node == null) {
      return null;
    }
    String text = scalar(name, node);
    Optional<T> value = form.apply(text);
    if (value.isEmpty()) {
      throw wrong(node, "'%s' is '%s'; it must be %s".formatted(name, text, allowed));
    }
    return value.get();
  }

  /** Returns a list of texts. A single text counts as a list with one item. */
  @Nullable List<String> texts(String name) throws BadScriptException {
    return has(name) ? messages(name) : null;
  }

  /** Like {@link #texts}, but the word null is a message too. */
  @Nullable List<String> messages(String name) throws BadScriptException {
    Node node = literal(name);
    if (node == null) {
      return null;
    }
    List<String> texts = new ArrayList<>();
    for (Node item : items(node)) {
      texts.add(scalar(name, item));
    }
    return List.copyOf(texts);
  }

  /**
   * Returns the mappings of a required list.
   *
   * @param each name of an item for error messages, such as {@code a step}
   */
  List<YamlObject> maps(String name, String each) throws BadScriptException {
    Node node = node(name);
    if (!(node instanceof SequenceNode)) {
      throw node == null
          ? wrong(what + " requires '" + name + "'")
          : wrong(node, "'" + name + "' must be a list");
    }
    List<YamlObject> maps = new ArrayList<>();
    for (Node item : items(node)) {
      maps.add(new YamlObject(source, each, item));
    }
    return maps;
  }

  /** Returns a list of durations. */
  @Nullable List<Duration> durations(String name) throws BadScriptException {
    List<String> texts = texts(name);
    if (texts == null) {
      return null;
    }
    List<Duration> lengths = new ArrayList<>();
    for (String text : texts) {
      Optional<Duration> length = asLength(text);
      if (length.isEmpty()) {
        throw wrong(
            "'%s' contains '%s'; it must contain durations such as 0, 500ms or 2s"
                .formatted(name, text));
      }
      lengths.add(length.get());
    }
    return List.copyOf(lengths);
  }

  private List<Node> items(Node node) throws BadScriptException {
    List<Node> items = node instanceof SequenceNode list ? list.getValue() : List.of(node);
    if (items.size() > MAX_ITEMS) {
      throw wrong(node, "a list must not have more than " + MAX_ITEMS + " items");
    }
    return items;
  }

  /** Rejects keys that were not read, because they are unknown. */
  void rejectUnknown() throws BadScriptException {
    for (Map.Entry<String, Node> member : members.entrySet()) {
      if (!asked.contains(member.getKey())) {
        throw wrong(
            member.getValue(),
            "unknown member '%s' in %s".formatted(member.getKey(), what)
                + Suggestion.ending(member.getKey(), asked));
      }
    }
  }
}
