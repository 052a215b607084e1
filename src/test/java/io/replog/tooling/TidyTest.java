package io.replog.tooling;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that no file depends on one machine or locale, and that the framework is in use. */
public class TidyTest {
  /** Home directories, working directories, and package registries other than the public ones. */
  private static final List<Pattern> MACHINE_DEPENDENT =
      List.of(
          Pattern.compile("(?<![\\w.}])/(?:root|work|Users/\\w+|home/(?!runner)\\w+)/\\w"),
          Pattern.compile("https?://[^/\\s]*(?:artifactory|nexus|mirror|proxy)[^/\\s]*"),
          Pattern.compile("<(?:mirror|pluginRepository|repository)>"));

  private static final Pattern COMPARED_MESSAGE =
      Pattern.compile(
          "getMessage\\(\\)\\)?\\s*\\.\\s*(?:contains|startsWith|endsWith|matches|indexOf|equals"
              + "|toLowerCase|toUpperCase)\\(");

  private static final Set<String> NOT_OURS =
      Set.of(".git", ".idea", ".vscode", "target", "replog-data", "node_modules");

  @Test
  void noFileDependsOnOneMachine() throws IOException {
    assertThat(files(file -> true))
        .allSatisfy(
            file -> {
              String text = text(file);
              assertThat(MACHINE_DEPENDENT)
                  .allSatisfy(pattern -> assertThat(found(pattern, text)).isEmpty());
            });
  }

  /** The project promises to build on these parts of Micronaut, and not only to declare them. */
  @Test
  void theProgramUsesThePromisedPartsOfTheFramework() throws IOException {
    assertThat(text(Path.of("pom.xml")))
        .contains(
            "<artifactId>micronaut-http-server-netty</artifactId>",
            "<artifactId>micronaut-http-client</artifactId>",
            "<artifactId>micronaut-management</artifactId>",
            "<artifactId>micronaut-retry</artifactId>",
            "<artifactId>micronaut-kubernetes-discovery-client</artifactId>",
            "<artifactId>micronaut-test-junit5</artifactId>");
    assertThat(sources("src/main"))
        .contains(
            "import io.micronaut.http.server.netty.",
            "import io.micronaut.http.client.HttpClient;",
            "import io.micronaut.management.health.",
            "import io.micronaut.retry.annotation.Retryable;",
            "import io.micronaut.kubernetes.discovery.KubernetesDiscoveryClient;");
    assertThat(sources("src/test")).containsPattern("(?m)^@MicronautTest");
  }

  /** The message of an I/O error depends on the locale. */
  @Test
  void noErrorIsDetectedByItsMessage() throws IOException {
    Predicate<Path> isProduct = file -> file.startsWith("src/main") || file.startsWith("client");
    assertThat(files(isProduct.and(TidyTest::isSource)))
        .allSatisfy(file -> assertThat(found(COMPARED_MESSAGE, text(file))).isEmpty());
  }

  private static String sources(String directory) throws IOException {
    StringBuilder all = new StringBuilder();
    for (Path source : files(file -> isSource(file) && file.startsWith(directory))) {
      all.append(text(source));
    }
    return all.toString();
  }

  private static boolean isSource(Path file) {
    return file.toString().endsWith(".java");
  }

  private static List<String> found(Pattern pattern, String text) {
    return pattern.matcher(text).results().map(match -> match.group()).toList();
  }

  /** Returns the text of a file; an empty text for a binary file. */
  private static String text(Path file) throws IOException {
    try {
      return UTF_8.newDecoder().decode(ByteBuffer.wrap(Files.readAllBytes(file))).toString();
    } catch (CharacterCodingException binary) {
      return "";
    }
  }

  /**
   * Returns the files that git tracks or would track; all files if the directory is not a git
   * clone.
   */
  public static List<Path> files(Predicate<Path> wanted) throws IOException {
    String listed = listedByGit();
    Stream<Path> all = listed.isEmpty() ? walk() : Stream.of(listed.split("\0", -1)).map(Path::of);
    return all.filter(Files::isRegularFile).filter(wanted).toList();
  }

  private static String listedByGit() throws IOException {
    var command =
        new ProcessBuilder("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard")
            .redirectError(ProcessBuilder.Redirect.DISCARD);
    Process git;
    try {
      git = command.start();
    } catch (IOException noGit) {
      return "";
    }
    return new String(git.getInputStream().readAllBytes(), UTF_8);
  }

  private static Stream<Path> walk() throws IOException {
    try (Stream<Path> tree = Files.walk(Path.of(""))) {
      return tree.filter(file -> !isNotOurs(file)).toList().stream();
    }
  }

  private static boolean isNotOurs(Path file) {
    for (Path part : file) {
      if (NOT_OURS.contains(part.toString())) {
        return true;
      }
    }
    return false;
  }
}
