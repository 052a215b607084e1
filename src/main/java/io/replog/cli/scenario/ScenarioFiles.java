package io.replog.cli.scenario;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.config.Spelling;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * Loads the script of a built-in scenario or of a file, for {@code replog scenario} and {@code
 * replog demo}.
 */
public final class ScenarioFiles {
  /** Names of the built-in scenarios, in the order in which learners should run them. */
  public static final List<String> NAMES =
      List.of(
          "acceptance",
          "write-concern",
          "inconsistency",
          "exactly-once",
          "quorum",
          "failover",
          "split-brain",
          "lost-write",
          "sick-disk");

  private ScenarioFiles() {}

  /**
   * Returns the text of a script.
   *
   * @param name name of a built-in scenario, or a file
   * @throws BadScriptException if no such scenario exists and the file cannot be read
   */
  public static String text(String name) throws BadScriptException {
    try {
      if (NAMES.contains(name)) {
        return builtIn(name);
      }
      return Spelling.text(Files.readAllBytes(Path.of(name)));
    } catch (java.nio.charset.CharacterCodingException e) {
      throw new BadScriptException(name, "the file is not UTF-8");
    } catch (IOException | java.nio.file.InvalidPathException e) {
      throw new BadScriptException(
          name, "no such file or scenario" + Suggestion.ending(name, NAMES));
    }
  }

  private static String builtIn(String name) throws IOException {
    try (InputStream in = ScenarioFiles.class.getResourceAsStream("/scenarios/" + name + ".yaml")) {
      if (in == null) {
        throw new IllegalStateException("missing resource of the scenario " + name);
      }
      return new String(in.readAllBytes(), UTF_8);
    }
  }
}
