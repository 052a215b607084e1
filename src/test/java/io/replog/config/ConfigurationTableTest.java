package io.replog.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/**
 * Compares {@code docs/reference/settings.md} with the properties. {@code
 * -Dconfiguration.table=write} regenerates the document.
 */
class ConfigurationTableTest {
  private static final Path DOCUMENT = Path.of("docs/reference/settings.md");

  @Test
  void theDocumentIsUpToDate() throws IOException {
    String expected = document();
    if ("write".equals(System.getProperty("configuration.table"))) {
      Files.writeString(DOCUMENT, expected);
    }
    assertThat(DOCUMENT)
        .as(
            "regenerate it with: mvn -q -Dtest=ConfigurationTableTest -Dconfiguration.table=write"
                + " test")
        .content()
        .isEqualTo(expected);
  }

  @Test
  void everyDefaultIsValid() {
    assertThat(Property.all())
        .allSatisfy(
            property -> {
              String text = property.defaultText();
              if (text != null) {
                assertThat(property.type().read(text)).as(property.name()).isPresent();
              }
            });
  }

  @Test
  void noVariableSetsTwoProperties() {
    assertThat(Property.all().stream().flatMap(property -> property.allVariables().stream()))
        .doesNotHaveDuplicates();
  }

  private static String document() {
    return """
    # Settings

    <!-- Generated from io.replog.config.Property by ConfigurationTableTest. Do not edit. -->

    The value of a property comes from the first of these sources that has one:

    1. the command line option,
    2. the system property (`-Dreplog.heartbeat=500ms`; with the script `./replog`:
       `REPLOG_JAVA_OPTS=-Dreplog.heartbeat=500ms`),
    3. the `REPLOG_*` environment variable,
    4. the other environment variables in the tables, from left to right,
    5. the default.

    An empty environment variable counts as not set, except that a node does not start with an empty variable for its tokens
    file, secret file or certificate file.

    If a value is invalid, the process prints one line that names its
    source and the allowed values, and exits with code 2. Names are also accepted in camel case:
    `replog.writeConcern.default` for `replog.write-concern.default`, and `REPLOG_WRITECONCERN_DEFAULT` for
    `REPLOG_WRITE_CONCERN_DEFAULT`.

    A duration has the unit `ms`, `s`, `m`, `h` or `d`, or is `PT1S` or a number of milliseconds. A size has the unit `KiB`,
    `MiB`, `GiB` or `TiB`, or is a number of bytes. A URL may omit `http://`, and a host name has neither scheme nor port.
    Commas separate the items of a list.
    """
        + Property.byTopic().entrySet().stream()
            .map(ConfigurationTableTest::section)
            .collect(Collectors.joining())
        + """

        ## The script `./replog`

        | variable | default | description |
        |---|---|---|
        | `REPLOG_JAVA_HOME` |  | The JDK, tried first. |
        | `REPLOG_HEAP` | `384m` | The maximum heap size. A heap of 32 GiB or more turns the class caches off, without a message. |
        | `REPLOG_JAVA_OPTS` |  | Additional JVM options, separated by spaces. Flight Recorder, JMX, a Java agent, a further `--add-opens` and ZGC each turn the class caches off, without a message. |
        | `REPLOG_COLLECT_CLASSES` | `true` | `false`: do not create the class caches, which halve the start time of nodes and commands. |
        """;
  }

  private static String section(Map.Entry<String, List<Property<?>>> topic) {
    return "\n## "
        + topic.getKey()
        + "\n\n"
        + "| property, environment, option | default | allowed values | description |\n"
        + "|---|---|---|---|\n"
        + topic.getValue().stream().map(ConfigurationTableTest::row).collect(Collectors.joining());
  }

  private static String row(Property<?> property) {
    String variables =
        property.otherVariables().stream()
            .map(ConfigurationTableTest::variable)
            .collect(Collectors.joining(", "));
    String option = property.option();
    String text = property.defaultText();
    return "| `%s`, `%s`%s%s | %s | %s | %s |\n"
        .formatted(
            property.name(),
            property.variables().getFirst(),
            variables.isEmpty() ? "" : ", " + variables,
            option == null ? "" : ", `" + option + "`",
            text == null ? "" : "`" + text + "`",
            allowed(property),
            property.description());
  }

  /** Returns the allowed values without the forms that the page explains once, above the table. */
  private static String allowed(Property<?> property) {
    return property
        .type()
        .allowed()
        .replaceFirst("^a (duration|size|whole number) .*?from ", "")
        .replaceFirst(",? such as http://localhost\\S+ or localhost\\S+\\d", "")
        .replaceFirst("^1 to 253 lower-case letters.*", "a Kubernetes name")
        .replace(", without scheme and port", "")
        .replace(" separated by commas", "");
  }

  private static String variable(Property.Variable<?> variable) {
    NodeKind only = variable.only();
    return "`" + variable.name() + "`" + (only == null ? "" : " (" + only.command() + ")");
  }
}
