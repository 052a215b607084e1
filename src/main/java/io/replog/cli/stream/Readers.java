package io.replog.cli.stream;

import static io.replog.cli.terminal.TerminalWriter.escapeLineFeeds;

import io.replog.cli.terminal.Failure;
import io.replog.client.ClientException;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** What the commands that move readers tell their users: a mistyped name, and the next command. */
public final class Readers {
  /** The limit for each prefix keeps a command quick in a cluster with many streams. */
  private static final int MAX_SEARCHED = 5000;

  private static final int MAX_NAMED = 5;

  private Readers() {}

  /**
   * Returns a warning if neither a pool nor a stream has this reader.
   *
   * @param near the stream or the prefix at which the search begins
   */
  public static Optional<String> warningIfUnknown(ReplogClient client, String reader, String near) {
    Set<String> known;
    try {
      known = search(client, reader, near);
    } catch (ClientException e) {
      return Optional.of("replog: warning: the reader's name was not checked: " + Failure.text(e));
    }
    String others = known.stream().limit(MAX_NAMED).collect(Collectors.joining(", "));
    return known.contains(reader)
        ? Optional.empty()
        : Optional.of(
            escapeLineFeeds(
                "replog: warning: found no stream that has the reader '%s'; is the name right?%s"
                    .formatted(reader, others.isEmpty() ? "" : " Other readers: " + others)));
  }

  /** Returns the readers that a search for one of them has met. */
  private static Set<String> search(ReplogClient client, String reader, String near)
      throws ClientException {
    Set<String> known = new TreeSet<>();
    try {
      client.pools().list().value().forEach(pool -> known.add(pool.reader()));
    } catch (ProblemException e) {
      if (e.problem().status() != 403) { // the token may not see pools
        throw e;
      }
    }
    String parent = near.substring(0, near.lastIndexOf('/') + 1);
    for (String prefix : new LinkedHashSet<>(List.of(near, parent, ""))) {
      int[] searched = {0};
      if (!known.contains(reader)) {
        client.findStream(
            prefix,
            listed -> {
              listed.stream().readers().forEach(one -> known.add(one.name()));
              return known.contains(reader) || ++searched[0] == MAX_SEARCHED;
            });
      }
    }
    return known;
  }

  /** Returns a command line that a user can paste into a shell, whatever the names contain. */
  public static String command(String command, String reader, String name, String... options) {
    StringBuilder line = new StringBuilder("replog " + command + " --reader=" + shellWord(reader));
    for (String option : options) {
      line.append(' ').append(shellWord(option));
    }
    return line + (name.startsWith("-") ? " -- " : " ") + shellWord(name);
  }

  private static String shellWord(String text) {
    if (text.chars().anyMatch(Character::isISOControl)) {
      byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
      return "$'" + HexFormat.of().withPrefix("\\x").formatHex(bytes) + "'";
    }
    return text.matches("[\\w./:-][\\w./:=-]*") ? text : "'" + text.replace("'", "'\\''") + "'";
  }
}
