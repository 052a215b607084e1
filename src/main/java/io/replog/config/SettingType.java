package io.replog.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.WriteConcern;
import java.math.BigDecimal;
import java.net.URI;
import java.net.URISyntaxException;
import java.net.URLDecoder;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The type of a setting: parses the text of a value and describes the allowed values.
 *
 * @param allowed describes the allowed values; completes the sentence "it must be ..."
 * @param reader parses a text; returns an empty optional if the text is not allowed
 */
public record SettingType<T>(String allowed, Function<String, Optional<T>> reader) {
  private static final Pattern DURATION =
      Pattern.compile("(\\d{1,15}(?:\\.\\d{1,9})?)\\s*(ms|s|m|h|d)?");
  private static final Pattern SIZE = Pattern.compile("(\\d{1,15})\\s*(KiB|MiB|GiB|TiB)?");
  private static final Pattern HOST = Pattern.compile("[A-Za-z0-9](?:[A-Za-z0-9._-]{0,252})");
  private static final Pattern IPV6 = Pattern.compile("[0-9A-Fa-f:.]*:[0-9A-Fa-f:.]*");
  private static final Pattern ID = Pattern.compile("[A-Za-z0-9][A-Za-z0-9._-]{0,127}");
  private static final Pattern OBJECT = Pattern.compile("[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?");
  private static final int MAX_LIST = WriteConcern.MAX_COPIES - 1;

  /** Parses a text. Returns an empty optional if the text is not allowed. */
  public Optional<T> read(String text) {
    return reader.apply(text.strip());
  }

  /** Reads the value of a command's option, or throws an {@link InvalidSettingException}. */
  public T require(String option, String text) {
    return read(text)
        .orElseThrow(
            () ->
                new InvalidSettingException(
                    "%s is '%s'; it must be %s".formatted(option, text, allowed)));
  }

  /** The place of an archive. As in the AWS CLI, the prefix of an S3 URL is literal. */
  public static SettingType<URI> archiveUrl() {
    return new SettingType<>(
        "s3://BUCKET/PREFIX or file:///DIRECTORY",
        text -> {
          Matcher s3 = Pattern.compile("(?i)s3://([\\w.-]+)(/\\P{Cntrl}*)?").matcher(text);
          Matcher file =
              Pattern.compile("(?i)(?:file:(?://(?:localhost)?)?)?(/(?!/)\\P{Cntrl}*)")
                  .matcher(text);
          try {
            if (s3.matches()) {
              return Optional.of(new URI("s3", s3.group(1), s3.group(2), null, null));
            }
            if (!file.matches()) {
              return Optional.empty();
            }
            return Optional.of(
                Path.of(
                        text.startsWith("/")
                            ? text
                            : URLDecoder.decode(file.group(1).replace("+", "%2B"), UTF_8))
                    .toUri());
          } catch (URISyntaxException | IllegalArgumentException e) {
            return Optional.empty();
          }
        });
  }

  static SettingType<URI> archiveUrlOrNone() {
    return new SettingType<>(
        archiveUrl().allowed + ", or none",
        text ->
            text.equalsIgnoreCase("none")
                ? Optional.of(NodeSettings.Archive.NONE)
                : archiveUrl().read(text));
  }

  static SettingType<Integer> number(int least, int most) {
    return new SettingType<>(
        "a whole number from " + least + " to " + most,
        text -> whole(text).filter(n -> n >= least && n <= most).map(Long::intValue));
  }

  static SettingType<Long> processId() {
    return new SettingType<>("a process id", text -> whole(text).filter(n -> n > 0));
  }

  public static SettingType<Boolean> bool() {
    return oneOf(List.of(true, false));
  }

  /** A duration: {@code 250ms}, {@code 1s}, {@code PT1S}, or a number of milliseconds. */
  public static SettingType<Duration> duration(Duration least, Duration most) {
    return duration(text(least), text(most));
  }

  /** Like {@link #duration(Duration, Duration)}, with the bounds as users should read them. */
  static SettingType<Duration> duration(String min, String max) {
    Duration least = anyDuration(min).orElseThrow();
    Duration most = anyDuration(max).orElseThrow();
    return new SettingType<>(
        "a duration such as 250ms, 1s or PT1S, or a number of milliseconds, from "
            + min
            + " to "
            + max,
        text -> anyDuration(text).filter(d -> d.compareTo(least) >= 0 && d.compareTo(most) <= 0));
  }

  static SettingType<Duration> durationOrNever(String min, String max) {
    SettingType<Duration> finite = duration(min, max);
    return new SettingType<>(
        finite.allowed + ", or never",
        text ->
            text.equalsIgnoreCase("never")
                ? Optional.of(NodeSettings.Retention.NEVER)
                : finite.read(text));
  }

  static SettingType<Duration> milliseconds(Duration most) {
    return new SettingType<>(
        "whole milliseconds from 0 to " + most.toMillis(),
        text -> whole(text).filter(n -> n <= most.toMillis()).map(Duration::ofMillis));
  }

  static SettingType<Duration> seconds(Duration most) {
    return new SettingType<>(
        "seconds, fractions too (0.5), from 0 to " + most.toSeconds(),
        text ->
            text.matches("\\d{1,9}(\\.\\d{0,9})?|\\.\\d{1,9}")
                ? Optional.of(times(text, Duration.ofSeconds(1)))
                    .filter(d -> d.compareTo(most) <= 0)
                : Optional.empty());
  }

  static SettingType<List<Duration>> delays(Duration most) {
    SettingType<Duration> each = milliseconds(most);
    return new SettingType<>(
        "milliseconds separated by commas (0,500), each from 0 to " + most.toMillis(),
        text -> list(text, each));
  }

  /** A size: {@code 16MiB} or a number of bytes. */
  public static SettingType<Long> size(String min, String max) {
    long least = bytes(min).orElseThrow();
    long most = bytes(max).orElseThrow();
    return new SettingType<>(
        "a size such as 16MiB, or a number of bytes, from " + min + " to " + max,
        text -> bytes(text).filter(n -> n >= least && n <= most));
  }

  static SettingType<WriteConcern> writeConcern() {
    return new SettingType<>(
        "a number from 1 to " + WriteConcern.MAX_COPIES + ", majority or all",
        text ->
            switch (text.toLowerCase(Locale.ROOT)) {
              case "majority" -> Optional.of(new WriteConcern.Majority());
              case "all" -> Optional.of(new WriteConcern.All());
              default ->
                  number(1, WriteConcern.MAX_COPIES).read(text).map(WriteConcern.Copies::new);
            });
  }

  /** A write concern as a request spells it: a number of copies, or one of these words. */
  public static SettingType<String> copiesOr(String... words) {
    SettingType<Integer> copies = number(1, WriteConcern.MAX_COPIES);
    SettingType<String> word = oneOf(List.of(words));
    return new SettingType<>(
        "a number from 1 to "
            + WriteConcern.MAX_COPIES
            + ", "
            + word.allowed().replaceAll(" or (?=.* or )", ", "),
        text -> word.read(text).or(() -> copies.read(text).map(String::valueOf)));
  }

  /** One of these values, by its name in any letter case. */
  static <T> SettingType<T> oneOf(List<T> values) {
    return new SettingType<>(
        values.stream()
            .map(String::valueOf)
            .collect(Collectors.joining(" or "))
            .toLowerCase(Locale.ROOT),
        text ->
            values.stream()
                .filter(value -> text.equalsIgnoreCase(String.valueOf(value)))
                .findFirst());
  }

  static SettingType<String> id() {
    return new SettingType<>(
        "1 to 128 letters, digits, '.', '_' or '-', the first a letter or digit",
        text -> Optional.of(text).filter(t -> ID.matcher(t).matches()));
  }

  static SettingType<String> host() {
    return new SettingType<>(
        "a host name or IP address, without scheme and port",
        text ->
            Optional.of(text).filter(t -> HOST.matcher(t).matches() || IPV6.matcher(t).matches()));
  }

  static SettingType<List<String>> hosts() {
    return new SettingType<>(
        "host names or IP addresses separated by commas, without scheme and port",
        text -> list(text, host()));
  }

  /** Origins of web pages in the form in which browsers send them: lower case, no default port. */
  static SettingType<List<String>> origins() {
    SettingType<String> origin =
        new SettingType<>(
            "an origin",
            text ->
                Optional.of(text.toLowerCase(Locale.ROOT).replaceFirst("/$", ""))
                    .map(t -> t.replaceFirst("^(http://.*):80$|^(https://.*):443$", "$1$2"))
                    .filter(
                        t ->
                            t.matches(
                                "[a-z][a-z0-9+.-]*://(\\[[0-9a-f:.]+]|[\\w.-]+)(:\\d{1,5})?")));
    return new SettingType<>(
        "origins such as https://app.example:8443 separated by commas, without path or wildcard",
        text -> list(text, origin));
  }

  /** The name of a Kubernetes object: a lower-case DNS name. */
  static SettingType<String> objectName() {
    return new SettingType<>(
        "1 to 253 lower-case letters, digits, '-' or '.', the first and last a letter or digit",
        text -> Optional.of(text).filter(t -> OBJECT.matcher(t).matches()));
  }

  static SettingType<Path> directory() {
    return path("a directory");
  }

  static SettingType<Path> file() {
    return path("a file");
  }

  /** A secret text. The code that uses the secret validates it, so that no message quotes it. */
  static SettingType<String> secret() {
    return new SettingType<>("a token", Optional::of);
  }

  private static SettingType<Path> path(String allowed) {
    return new SettingType<>(
        allowed,
        text -> {
          try {
            return text.isEmpty() ? Optional.empty() : Optional.of(Path.of(text));
          } catch (InvalidPathException e) {
            return Optional.empty();
          }
        });
  }

  /**
   * {@code http://host:port}, or {@code host:port} for the same URL. A host name alone is not
   * allowed.
   */
  static SettingType<URI> url() {
    return new SettingType<>(
        "a URL such as http://localhost:8080 or localhost:8080, without a path",
        text -> anyUrl(text).filter(url -> url.getRawPath().isEmpty()));
  }

  /** Like {@link #url}, with an optional path. The path loses its final slashes. */
  static SettingType<URI> urlWithPath() {
    return new SettingType<>(
        "a URL such as http://localhost:4318 or localhost:4318, without user, query or fragment",
        SettingType::anyUrl);
  }

  static SettingType<List<URI>> urls() {
    return new SettingType<>(
        "different URLs separated by commas, such as http://localhost:8081,http://localhost:8082 or"
            + " localhost:8081,localhost:8082, without a path",
        text -> list(text, url()).filter(all -> all.stream().distinct().count() == all.size()));
  }

  /** Like {@link #urls}, for a setting that mostly has one URL. */
  static SettingType<List<URI>> urlOrUrls() {
    return new SettingType<>(
        "a URL such as http://localhost:8080 or localhost:8080, or several separated by commas,"
            + " without a path",
        urls()::read);
  }

  /** Formats a duration in the form that {@link #durationOrNever} parses. */
  public static String text(Duration duration) {
    if (duration.equals(NodeSettings.Retention.NEVER)) {
      return "never";
    }
    if (duration.toNanosPart() % 1_000_000 != 0) {
      return duration.toString();
    }
    long millis = duration.toMillis();
    if (millis % 1000 != 0 || millis == 0) {
      return millis + "ms";
    }
    long seconds = millis / 1000;
    if (seconds % 3600 == 0) {
      return seconds / 3600 + "h";
    }
    return seconds % 60 == 0 ? seconds / 60 + "m" : seconds + "s";
  }

  private static Optional<Long> whole(String text) {
    return Spelling.wholeNumber(text).filter(number -> number >= 0);
  }

  private static Optional<Long> bytes(String text) {
    Matcher matcher = SIZE.matcher(text);
    if (!matcher.matches()) {
      return whole(text);
    }
    int shift =
        switch (matcher.group(2)) {
          case "KiB" -> 10;
          case "MiB" -> 20;
          case "GiB" -> 30;
          case "TiB" -> 40;
          case null, default -> 0;
        };
    long number = Long.parseLong(matcher.group(1));
    return number > Long.MAX_VALUE >> shift ? Optional.empty() : Optional.of(number << shift);
  }

  private static Optional<Duration> anyDuration(String text) {
    Matcher matcher = DURATION.matcher(text);
    if (!matcher.matches()) {
      try {
        return Optional.of(Duration.parse(text));
      } catch (DateTimeParseException | ArithmeticException e) {
        return whole(text).map(Duration::ofMillis);
      }
    }
    Duration unit =
        switch (matcher.group(2)) {
          case "s" -> Duration.ofSeconds(1);
          case "m" -> Duration.ofMinutes(1);
          case "h" -> Duration.ofHours(1);
          case "d" -> Duration.ofDays(1);
          case null, default -> Duration.ofMillis(1);
        };
    return matcher.group(1).length() > 9
        ? Optional.empty()
        : Optional.of(times(matcher.group(1), unit));
  }

  private static Duration times(String number, Duration unit) {
    return Duration.ofNanos(
        new BigDecimal(number)
            .multiply(BigDecimal.valueOf(unit.toNanos()))
            .min(BigDecimal.valueOf(Long.MAX_VALUE))
            .longValue());
  }

  private static Optional<URI> anyUrl(String text) {
    try {
      URI uri = new URI(text.contains("://") ? text : "http://" + text);
      String scheme = String.valueOf(uri.getScheme()).toLowerCase(Locale.ROOT);
      boolean whole = text.contains("://") || uri.getPort() > 0;
      if (!whole
          || !(scheme.equals("http") || scheme.equals("https"))
          || uri.getHost() == null
          || uri.getPort() == 0
          || uri.getPort() > 65535
          || uri.getRawUserInfo() != null
          || uri.getRawQuery() != null
          || uri.getRawFragment() != null) {
        return Optional.empty();
      }
      String port = uri.getPort() < 0 ? "" : ":" + uri.getPort();
      String path = uri.getRawPath().replaceFirst("/+$", "");
      return Optional.of(new URI(scheme + "://" + uri.getHost() + port + path));
    } catch (URISyntaxException e) {
      return Optional.empty();
    }
  }

  private static <T> Optional<List<T>> list(String text, SettingType<T> each) {
    List<T> values = new ArrayList<>();
    if (text.isEmpty()) {
      return Optional.of(List.of());
    }
    for (String item : text.split(",", -1)) {
      Optional<T> value = each.read(item);
      if (value.isEmpty() || values.size() == MAX_LIST) {
        return Optional.empty();
      }
      values.add(value.get());
    }
    return Optional.of(List.copyOf(values));
  }
}
