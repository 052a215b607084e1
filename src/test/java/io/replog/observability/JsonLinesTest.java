package io.replog.observability;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.joran.JoranConfigurator;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.status.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.json.JsonFactory;

class JsonLinesTest {
  private static final Pattern ROW = Pattern.compile("(?m)^\\| `(\\w+)` \\|");
  private static final Pattern KEY = Pattern.compile("([A-Za-z]+)=\\{}");

  private static Map<String, Object> line(String message, Throwable cause, Object... arguments)
      throws IOException {
    LoggerContext context = new LoggerContext();
    JsonLines encoder = new JsonLines();
    encoder.setContext(context);
    encoder.start();
    LoggingEvent event =
        new LoggingEvent(
            "here", context.getLogger("io.replog.X"), Level.WARN, message, cause, arguments);
    String text = new String(encoder.encode(event), UTF_8);
    assertThat(text).endsWith("}\n").hasLineCount(1);
    Map<String, Object> members = new LinkedHashMap<>();
    try (JsonParser json = new JsonFactory().createParser(ObjectReadContext.empty(), text)) {
      assertThat(json.nextToken()).isEqualTo(JsonToken.START_OBJECT);
      while (json.nextToken() != JsonToken.END_OBJECT) {
        JsonToken value = json.nextToken();
        members.put(
            json.currentName(),
            value == JsonToken.VALUE_NUMBER_INT ? (Object) json.getLongValue() : json.getString());
      }
    }
    return members;
  }

  @Test
  void writesTheMessageAndEachKey() throws IOException {
    Map<String, Object> line = line("cut {} from={} file={}", null, "back", 7L, "a\nb");
    assertThat(line)
        .containsEntry("level", "WARN")
        .containsEntry("logger", "io.replog.X")
        .containsEntry("message", "cut back from=7 file=a\nb")
        .containsEntry("from", 7L)
        .containsEntry("file", "a\nb")
        .containsKeys("time", "thread")
        .hasSize(7);
  }

  @Test
  void theTextOfAMessageIsAStringWithItsOwnCharacters() throws IOException {
    String text = "\"},\n{\"level\":\"ERROR\" <b>\033";
    assertThat(line("stored text={}", null, Excerpt.of(text.getBytes(UTF_8))))
        .containsEntry("text", text)
        .containsEntry("level", "WARN");
  }

  @Test
  void writesTheException() throws IOException {
    Map<String, Object> line = line("broken why={}", new IllegalStateException("no"), "x");
    assertThat(line.get("exception").toString()).contains("IllegalStateException: no", "at ");
    assertThat(line).containsEntry("why", "x");
  }

  @Test
  void toleratesMissingArgumentsAndInvalidText() throws IOException {
    assertThat(line("no arguments", null)).containsEntry("message", "no arguments");
    assertThat(line("a={} b={}", null, "only one")).containsEntry("a", "only one");
    assertThat(line("a={}", null, "\ud800")).containsEntry("a", "?");
  }

  @Test
  void aWarningOfNettyHasNoStackTrace() throws Exception {
    LoggerContext context = new LoggerContext();
    LogLines encoder = new LogLines();
    encoder.setContext(context);
    encoder.setPattern("%-5level %logger{0} %msg%ex%n");
    encoder.start();
    Throwable cause = new IOException("timed out");

    assertThat(encoded(encoder, context.getLogger("io.netty.handler.ssl.X"), Level.WARN, cause))
        .isEqualTo("WARN  X failed: java.io.IOException: timed out" + System.lineSeparator());
    Throwable quoting =
        new IOException(
            "javax.net.ssl.SSLProtocolException: Illegal server name, type=host_name(0), name="
                + "fingerprint "
                + "f".repeat(64));
    assertThat(encoded(encoder, context.getLogger("io.netty.X"), Level.WARN, quoting))
        .contains("Illegal server name")
        .doesNotContain("f".repeat(16));
    assertThat(encoded(encoder, context.getLogger("io.replog.X"), Level.WARN, cause))
        .contains("at io.replog.");
  }

  private static String encoded(LogLines encoder, Logger logger, Level level, Throwable cause) {
    return new String(
        encoder.encode(new LoggingEvent("here", logger, level, "failed:", cause, null)), UTF_8);
  }

  /** Otherwise logback would print its warnings at the start of every command. */
  @Test
  void theConfigurationCausesNoWarnings() throws Exception {
    LoggerContext context = new LoggerContext();
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(context);
    configurator.doConfigure(Path.of("src", "main", "resources", "logback.xml").toFile());

    assertThat(context.getStatusManager().getCopyOfStatusList())
        .isNotEmpty()
        .allSatisfy(status -> assertThat(status.getLevel()).isLessThanOrEqualTo(Status.INFO));
  }

  /** A pattern that is quadratic in the spaces would need hours. */
  @Test
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void theTextFormatJoinsLinesAndPassesLongRunsOfSpaces() throws Exception {
    LoggerContext context = new LoggerContext();
    JoranConfigurator configurator = new JoranConfigurator();
    configurator.setContext(context);
    configurator.doConfigure(Path.of("src", "main", "resources", "logback.xml").toFile());
    var appender = (StandardErrorAppender) context.getLogger("ROOT").getAppender("STDERR");
    String spaces = " ".repeat(2_000_000);
    var cause = new IOException("a \r\n\tb" + spaces + "c");

    String line =
        new String(
            appender.encode(
                new LoggingEvent(
                    "here", context.getLogger("X"), Level.ERROR, "failed:", cause, null)),
            UTF_8);

    assertThat(line.replace(spaces, "_"))
        .hasLineCount(1)
        .contains("failed: | java.io.IOException: a | b_c | at io.replog.");
  }

  @Test
  void theDocumentationListsEveryLogKey() throws IOException {
    TreeSet<String> used = new TreeSet<>();
    try (Stream<Path> sources = Files.walk(Path.of("src", "main", "java"))) {
      for (Path source : sources.filter(file -> file.toString().endsWith(".java")).toList()) {
        String text = Files.readString(source, UTF_8);
        if (text.contains("LoggerFactory.getLogger")) {
          KEY.matcher(text).results().forEach(found -> used.add(found.group(1)));
        }
      }
    }
    String documented = Files.readString(Path.of("docs/reference/log-lines.md"), UTF_8);
    documented = documented.substring(documented.indexOf("## The log as JSON"));
    assertThat(ROW.matcher(documented).results().map(row -> row.group(1)))
        .containsExactlyElementsOf(used);
    assertThat(used).doesNotContain("time", "level", "logger", "thread", "message", "exception");
  }
}
