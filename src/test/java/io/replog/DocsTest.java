package io.replog;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.tooling.TidyTest;
import io.replog.trust.BadTrustFileException;
import io.replog.trust.Tokens;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks links to and between documents, and names of classes and methods in them. */
class DocsTest {
  private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)");
  private static final Pattern FENCE = Pattern.compile("(?ms)^```.*?^```$");
  private static final Pattern CODE = Pattern.compile("`[^`\n]*`");
  private static final Pattern NAME_OF_CODE =
      Pattern.compile("`([A-Z][a-z]+[A-Z]\\w*)(?:[.#](\\w+)(?:\\(\\))?)?`");
  private static final Pattern NAME_OF_TEST =
      Pattern.compile("`([A-Z]\\w*)#(\\w+)`|`([A-Z]\\w*(?:Test|IT))`");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ +(.+)$");
  private static final Pattern MENTION = Pattern.compile("\\bdocs/[\\w/-]+\\.md(#[\\w-]+)?");
  private static final Pattern ANCHOR =
      Pattern.compile("((?:docs/)?(?:\\w+/)?[\\w-]+\\.md)#([\\w-]+)");
  private static final List<Pattern> TITLES =
      List.of(
          Pattern.compile("\"(?<title>[A-Z][^\"\n]*)\" in docs/(?<page>[\\w/-]+\\.md)"),
          Pattern.compile("docs/(?<page>[\\w/-]+\\.md), \"(?<title>[^\"\n]+)\""));
  private static final Path README = Path.of("README.md");

  private final Map<Path, List<String>> anchors = new HashMap<>();

  @Test
  void everyRelativeLinkHasATarget() throws IOException {
    List<String> broken = new ArrayList<>();
    List<Path> documents = TidyTest.files(file -> file.toString().endsWith(".md"));
    assertThat(documents)
        .contains(README, Path.of("helm/replog/README.md"), Path.of("docs/internals/protocol.md"));
    for (Path document : documents) {
      LINK.matcher(CODE.matcher(prose(document)).replaceAll(""))
          .results()
          .map(link -> link.group(1))
          .filter(target -> !target.matches("(?i)[a-z][a-z0-9+.-]*:.*"))
          .filter(target -> !hasTarget(document, target))
          .forEach(target -> broken.add(document + " -> " + target));
    }
    assertThat(broken).isEmpty();
  }

  /** Error messages, comments, scripts and the chart name a page by its path from the root. */
  @Test
  void everyMentionOfAPageHasATarget() throws IOException {
    List<String> broken = new ArrayList<>();
    List<Path> files = TidyTest.files(file -> !file.startsWith("src/test/resources/released"));
    assertThat(files).contains(Path.of("e2e/run"), Path.of("helm/replog/templates/NOTES.txt"));
    for (Path file : files) {
      mentions(Files.readAllBytes(file)).stream()
          .filter(target -> !hasTarget(README, target))
          .forEach(target -> broken.add(file + " -> " + target));
    }
    assertThat(broken).isEmpty();
  }

  /** Clusters keep the alerts of their release, while their operators read the newest manual. */
  @Test
  @Tag("slow")
  void everyRunbookOfAReleasedAlertHasATarget() throws IOException, InterruptedException {
    assertThat(mentions(grepPreviousVersion("runbook:", "helm", "docs")))
        .isNotEmpty()
        .allMatch(target -> hasTarget(README, target));
  }

  /** A message may give only the end of a page's path, as the problems of {@code status} do. */
  @Test
  @Tag("slow")
  void everyAnchorInAReleasedMessageHasATarget() throws IOException, InterruptedException {
    List<Path> documents = documents();
    assertThat(ANCHOR.matcher(releasedLinesThatNameAPage()).results())
        .isNotEmpty()
        .allSatisfy(
            link ->
                assertThat(documents)
                    .as(link.group())
                    .filteredOn(page -> page.endsWith(link.group(1)))
                    .anyMatch(page -> anchors(page).contains(link.group(2))));
  }

  /** The page must have the title as a heading. If the page is gone, upgrades.md must link it. */
  @Test
  @Tag("slow")
  void everyTitleInAReleasedMessageCanBeFound() throws IOException, InterruptedException {
    String lines = releasedLinesThatNameAPage();
    assertThat(TITLES.stream().flatMap(pattern -> pattern.matcher(lines).results()))
        .isNotEmpty()
        .allSatisfy(
            mention -> {
              String title = mention.group("title");
              Path page = Path.of("docs", mention.group("page"));
              if (Files.exists(page)) {
                assertThat(prose(page)).containsAnyOf("# " + title + "\n", "[" + title + "](");
              } else {
                assertThat(prose(Path.of("docs/operate/upgrades.md")))
                    .contains("`" + mention.group("page") + "`", "[" + title + "](");
              }
            });
  }

  /** Leaves out the READMEs, whose links lead to the pages of their own commit. */
  private static String releasedLinesThatNameAPage() throws IOException, InterruptedException {
    byte[] lines = grepPreviousVersion("\\.md", "src/main", "helm", "client", "docs", ":!*.md");
    // the formatter may split a long string literal inside a title
    return new String(lines, UTF_8).replaceAll("\"\n *\\+ \"", "").replace("\\\"", "\"");
  }

  private static byte[] grepPreviousVersion(String pattern, String... paths)
      throws IOException, InterruptedException {
    String release = Files.readAllLines(Path.of("src/build/releases")).getLast();
    String commit = release.substring(release.indexOf(' ') + 1);
    List<String> command = new ArrayList<>(List.of("git", "grep", "-hIA1", pattern, commit, "--"));
    command.addAll(List.of(paths));
    Process git =
        new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD).start();
    byte[] lines = git.getInputStream().readAllBytes();
    assumeTrue(git.waitFor() <= 1, "this checkout lacks the commit of " + release); // 1: no match
    return lines;
  }

  private static List<String> mentions(byte[] content) {
    String text = new String(content, UTF_8);
    return text.contains("docs/") // much quicker than the pattern, and most files have none
        ? MENTION.matcher(text).results().map(MatchResult::group).distinct().toList()
        : List.of();
  }

  /** Drawings have a title for screen readers, and colors for dark pages. */
  @Test
  void everyPictureIsInADocumentAndEveryDrawingIsReadable() throws IOException {
    StringBuilder documents = new StringBuilder();
    for (Path document : documents()) {
      documents.append(Files.readString(document, UTF_8));
    }
    try (Stream<Path> pictures = Files.list(Path.of("docs/images"))) {
      assertThat(pictures)
          .isNotEmpty()
          .allSatisfy(
              picture -> {
                assertThat(documents).contains("images/" + picture.getFileName() + ")");
                if (picture.toString().endsWith(".svg")) {
                  var drawing =
                      DocumentBuilderFactory.newInstance()
                          .newDocumentBuilder()
                          .parse(picture.toFile());
                  assertThat(drawing.getElementsByTagName("title").getLength()).isEqualTo(1);
                  assertThat(drawing.getElementsByTagName("style").item(0).getTextContent())
                      .contains("prefers-color-scheme: dark");
                }
              });
    }
  }

  /** Names in backticks such as {@code ActiveMaster} or {@code ActiveMaster.append}. */
  @Test
  void everyClassAndMethodThatADocumentNamesExists() throws IOException {
    String code = code();
    List<String> unknown = new ArrayList<>();
    for (Path document : documents()) {
      NAME_OF_CODE
          .matcher(prose(document))
          .results()
          .filter(
              name ->
                  Stream.of(name.group(1), name.group(2))
                      .anyMatch(part -> part != null && !code.contains(part)))
          .forEach(name -> unknown.add(document + " names " + name.group()));
    }
    assertThat(unknown).isEmpty();
  }

  /** A mention in another file does not count here: the named class must declare the method. */
  @Test
  void everyTestThatThePageOnTestingNamesExists() throws IOException {
    List<Path> sources = TidyTest.files(file -> file.startsWith("src/test/java"));
    List<MatchResult> names =
        NAME_OF_TEST.matcher(prose(Path.of("docs/internals/testing.md"))).results().toList();
    assertThat(names).anyMatch(name -> name.group(2) != null);
    List<String> unknown = new ArrayList<>();
    for (MatchResult name : names) {
      String file = (name.group(1) == null ? name.group(3) : name.group(1)) + ".java";
      boolean exists = false;
      for (Path source : sources.stream().filter(one -> one.endsWith(file)).toList()) {
        exists |= name.group(2) == null || declares(source, name.group(2));
      }
      if (!exists) {
        unknown.add(name.group());
      }
    }
    assertThat(unknown).isEmpty();
  }

  /** The formatter indents the declaration of a method by two spaces, and every call by more. */
  private static boolean declares(Path source, String method) throws IOException {
    return Pattern.compile("(?m)^  [\\w@][^=(\n]* " + method + "\\(")
        .matcher(Files.readString(source, UTF_8))
        .find();
  }

  /** A reader may copy an example into a file of tokens, and everybody knows the example. */
  @Test
  void noExampleIsAValidToken() throws IOException {
    List<String> valid = new ArrayList<>();
    List<Path> files = new ArrayList<>(documents());
    for (String root : List.of("helm", "k8s", "e2e", "compose", "compose.yaml")) {
      try (Stream<Path> below = Files.walk(Path.of(root))) {
        below.filter(Files::isRegularFile).forEach(files::add);
      }
    }
    for (Path file : files) {
      new String(Files.readAllBytes(file), UTF_8) // e2e/run leaves compiled Python files
          .lines()
          .filter(DocsTest::isToken)
          .forEach(line -> valid.add(file + ": " + line.strip()));
    }
    assertThat(valid).isEmpty();
  }

  private static boolean isToken(String line) {
    try {
      return Tokens.parse(line).size() > 0;
    } catch (BadTrustFileException e) {
      return false;
    }
  }

  /**
   * Returns all sources and the chart, because documents also name alerts and Kubernetes objects.
   */
  private static String code() throws IOException {
    StringBuilder all = new StringBuilder();
    for (String root :
        List.of("src", "helm", "client/java/src", "client/python/src", "testcontainers/src")) {
      try (Stream<Path> files = Files.walk(Path.of(root))) {
        for (Path file :
            files.filter(f -> f.toString().matches(".*\\.(java|js|py|ya?ml|tpl)")).toList()) {
          all.append(Files.readString(file, UTF_8));
        }
      }
    }
    return all.toString();
  }

  private static List<Path> documents() throws IOException {
    try (Stream<Path> docs = Files.walk(Path.of("docs"))) {
      return Stream.concat(
              Stream.of(README, Path.of("CONTRIBUTING.md"), Path.of("k8s/README.md")), docs)
          .filter(file -> file.toString().endsWith(".md"))
          .toList();
    }
  }

  private boolean hasTarget(Path document, String target) {
    int hash = target.indexOf('#');
    String name = hash < 0 ? target : target.substring(0, hash);
    Path file = name.isEmpty() ? document : document.resolveSibling(name).normalize();
    if (!Files.exists(file)) {
      return false;
    }
    return hash < 0
        || anchors.computeIfAbsent(file, DocsTest::anchors).contains(target.substring(hash + 1));
  }

  /**
   * Returns the anchors that GitHub generates: in lower case, with hyphens instead of spaces, and
   * without punctuation.
   */
  private static List<String> anchors(Path file) {
    return HEADING
        .matcher(prose(file))
        .results()
        .map(heading -> heading.group(1).strip().toLowerCase(Locale.ROOT))
        .map(heading -> heading.replaceAll("[^\\p{L}\\p{N} _-]", "").replace(' ', '-'))
        .toList();
  }

  private static String prose(Path file) {
    try {
      return FENCE.matcher(Files.readString(file, UTF_8)).replaceAll("");
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    }
  }
}
