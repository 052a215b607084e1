package io.replog;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.replog.config.Property;
import io.replog.observability.Meters;
import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Modifier;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;
import picocli.CommandLine;

/**
 * Fails if a released route, parameter, member, command, flag, setting, metric, Helm value or
 * method of the Java client is gone. After a release, {@code -Dreleased.names=write} records the
 * new names.
 */
class ReleasedNamesTest {
  private static final Path RELEASED = Path.of("src/test/resources/released/names.txt");

  private final Map<String, Set<String>> names = new TreeMap<>();

  @Test
  void everyReleasedNameExists() throws Exception {
    List<String> current = collect();
    List<String> gone = new ArrayList<>();
    for (String line : Files.readAllLines(RELEASED)) {
      String[] parts = line.split(": ", 2);
      Stream.of(parts[1].split(" "))
          .filter(name -> !of(parts[0]).contains(name))
          .forEach(name -> gone.add(parts[0] + ": " + name));
    }
    assertThat(gone).isEmpty();
    if ("write".equals(System.getProperty("released.names"))) {
      Files.write(RELEASED, current);
    }
  }

  /** Returns one line for each owner of names. */
  List<String> collect() throws IOException, IllegalAccessException {
    addRoutes(load("src/main/resources/openapi.yml"));
    Map<?, ?> chart = load("helm/replog/values.schema.json");
    map(chart.get("properties"))
        .forEach((name, schema) -> addMembers(chart, schema, "" + name, of("value " + name)));
    addCommand(Application.commandLine());
    for (Field constant : Meters.class.getFields()) {
      of("metrics and labels").add(String.valueOf(constant.get(null)));
    }
    for (Property<?> setting : Property.all()) {
      of("setting " + setting.name()).addAll(setting.allVariables());
    }
    new ClassFileImporter()
        .importPackages("io.replog.client").stream()
            .filter(
                type ->
                    Files.exists(
                        Path.of(
                            "client/java/src/main/java/io/replog/client",
                            type.getSourceCodeLocation().getSourceFileName())))
            .forEach(type -> addClass(type.reflect()));
    return names.entrySet().stream()
        .filter(one -> !one.getValue().isEmpty())
        .map(one -> one.getKey() + ": " + String.join(" ", one.getValue()))
        .toList();
  }

  private void addRoutes(Map<?, ?> api) {
    for (var path : map(api.get("paths")).entrySet()) {
      for (var method : map(path.getValue()).entrySet()) {
        String route = method.getKey() + " " + path.getKey();
        Map<?, ?> operation = map(method.getValue());
        addMembers(
            api,
            method.getValue() instanceof List<?> shared ? shared : operation.get("parameters"),
            "",
            of(route));
        addMembers(api, operation.get("x-parameters"), "", of(route));
        addMembers(api, operation.get("requestBody"), "", of(route));
        map(operation.get("responses"))
            .forEach(
                (status, response) -> {
                  boolean isError = status.toString().compareTo("4") > 0;
                  addMembers(api, response, "", of(isError ? "problems" : route + " response"));
                  if (!isError) {
                    of(route + " response").add(status.toString());
                  }
                });
      }
    }
  }

  /** Adds the members, constants, headers and media types below a part of a schema. */
  private static void addMembers(Map<?, ?> root, Object part, String path, Set<String> found) {
    if (part instanceof List<?> alternatives) {
      alternatives.forEach(one -> addMembers(root, one, path, found));
    }
    String at =
        map(part).containsKey("in") ? map(part).get("in") + ":" + map(part).get("name") : path;
    if (!at.isEmpty()) {
      found.add(at);
    }
    map(part)
        .forEach(
            (keyword, value) -> {
              switch (keyword.toString()) {
                case "$ref" -> {
                  Object target = root;
                  for (String step : value.toString().substring(2).split("/", -1)) {
                    target = map(target).get(step);
                  }
                  addMembers(root, target, at, found);
                }
                case "properties", "headers" ->
                    map(value)
                        .forEach((name, inner) -> addMembers(root, inner, at + "." + name, found));
                case "content", "x-content" ->
                    map(value)
                        .forEach(
                            (type, inner) -> {
                              found.add(type.toString().split(";", 2)[0]);
                              addMembers(root, inner, at, found);
                            });
                case "enum" ->
                    ((List<?>) value).forEach(one -> found.add((at + "=" + one).replace(' ', '_')));
                case "schema", "items", "additionalProperties", "allOf", "anyOf", "oneOf" ->
                    addMembers(root, value, at, found);
                default -> {}
              }
            });
  }

  private void addCommand(CommandLine command) {
    of(command.getCommandSpec().qualifiedName())
        .addAll(command.getCommandSpec().optionsMap().keySet());
    command.getSubcommands().values().forEach(this::addCommand);
  }

  private void addClass(Class<?> type) {
    if (Modifier.isPublic(type.getModifiers())) {
      Stream.<Member[]>of(type.getConstructors(), type.getDeclaredMethods(), type.getFields())
          .flatMap(Stream::of)
          .filter(member -> Modifier.isPublic(member.getModifiers()))
          .map(
              member ->
                  member
                      .toString()
                      .replaceAll("public |final |synchronized | throws .*|[\\w$]+\\.", "")
                      .replace(' ', ':'))
          .forEach(of("class " + type.getName())::add);
    }
  }

  private Set<String> of(String owner) {
    return names.computeIfAbsent(owner, _ -> new TreeSet<>());
  }

  private static Map<?, ?> load(String file) throws IOException {
    return new Yaml().load(Files.readString(Path.of(file)));
  }

  private static Map<?, ?> map(Object part) {
    return part instanceof Map<?, ?> map ? map : Map.of();
  }
}
