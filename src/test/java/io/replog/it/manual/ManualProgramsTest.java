package io.replog.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Fails if the manual has a program that no test runs. */
class ManualProgramsTest {
  /** The programs that have a test of their own: page, heading, a language for each block, test. */
  private static final String TESTED =
      """
      ../client/python/README.md | replog for Python | python python | it/clients/ClientPackagesIT
      ../client/typescript/README.md | replog for TypeScript | js | it/clients/ClientPackagesIT
      use/chats.md | The server | js | it/manual/ChatsGuideIT
      use/chats.md | The worker | js js | it/manual/ChatsGuideIT
      use/chats.md | The page | html | it/manual/ChatsGuideIT
      use/clients.md | Python | python | it/manual/ClientsPageIT
      use/clients.md | Browser | js | it/manual/ClientsPageIT
      use/clients.md | Tests | python js | it/manual/PrintedTestsIT
      use/java.md | Append and read | java | client/ClientExampleTest
      use/protocol-clients.md | TypeScript | ts ts | it/manual/ClientsPageIT
      use/protocol-clients.md | Go | go | it/manual/ClientsPageIT
      use/recipes.md | Private chats | js js | it/manual/ClientsPageIT
      use/recipes.md | Erase a person's data | js | it/compaction/ErasureIT
      use/recipes.md | A key for each person | js | it/manual/ClientsPageIT
      use/shop.md | Orders and stock | python | it/manual/Shops
      use/shop.md | The timer | python | it/manual/Shops
      use/shop.md | The webhooks | python | it/manual/Shops
      use/shop.md | Open orders | python | it/manual/ShopViewsIT
      use/shop.md | Changes since yesterday | python | it/manual/ShopViewsIT
      use/shop.md | Run it | python python | it/manual/Shops
      use/workers.md | A worker | js | it/manual/ClientsPageIT
      use/workers.md | A pool of workers | js | it/streams/WorkersIT
      use/workers.md | A periodic job | js | it/streams/WorkersIT
      """;

  /** {@code ReplogContainerIT} of the module {@code testcontainers} makes the same calls. */
  private static final String NEEDS_DOCKER = "use/java.md | Tests with Testcontainers | java";

  private static final Pattern HEADING_OR_BLOCK =
      Pattern.compile("(?ms)^#+ ([^\n]+)|^ *```(\\w*).*?^ *```$");
  private static final Pattern LANGUAGE =
      Pattern.compile("py(thon)?|m?[jt]sx?|javascript|typescript|java|go|html");

  @Test
  void aTestRunsEachProgram() throws IOException {
    List<String> tested = new ArrayList<>(List.of(NEEDS_DOCKER));
    ShortPrograms.ALL.forEach(one -> tested.add(one.toString()));
    for (String[] row : rows()) {
      for (String language : row[2].split(" ", -1)) {
        tested.add(String.join(" | ", row[0], row[1], language));
      }
    }
    assertThat(programs())
        .as("add a case to ShortPrograms, or name the program's own test in TESTED")
        .containsExactlyInAnyOrderElementsOf(tested);
  }

  @Test
  void eachNamedTestNamesItsPageOrHeading() throws IOException {
    for (String[] row : rows()) {
      assertThat(Files.readString(Path.of("src/test/java/io/replog", row[3] + ".java")))
          .withFailMessage("%s does not read %s of %s", row[3], row[1], row[0])
          .containsAnyOf(Path.of(row[0]).getFileName() + "\"", '"' + row[1] + '"');
    }
  }

  private static List<String[]> rows() {
    return TESTED.lines().map(line -> line.split(" \\| ", -1)).toList();
  }

  private static List<String> programs() throws IOException {
    List<String> programs = new ArrayList<>();
    for (Path page : pages()) {
      String heading = "";
      for (MatchResult found :
          HEADING_OR_BLOCK.matcher(Files.readString(page)).results().toList()) {
        if (found.group(1) != null) {
          heading = found.group(1);
        } else if (LANGUAGE.matcher(found.group(2)).matches()) {
          programs.add(
              "%s | %s | %s".formatted(Path.of("docs").relativize(page), heading, found.group(2)));
        }
      }
    }
    return programs;
  }

  private static List<Path> pages() throws IOException {
    try (Stream<Path> docs = Files.walk(Path.of("docs"));
        Stream<Path> clients = Files.list(Path.of("client"))) {
      Stream<Path> readmes =
          Stream.concat(Stream.of(Path.of("")), clients).map(folder -> folder.resolve("README.md"));
      return Stream.concat(docs, readmes)
          .filter(file -> file.toString().endsWith(".md") && Files.exists(file))
          .filter(file -> !file.startsWith("docs/internals"))
          .toList();
    }
  }
}
