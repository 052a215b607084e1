package io.replog.cli.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.config.Spelling;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.json.JsonFactories;
import io.replog.json.JsonValues;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;

/**
 * A line of an export that is no entry. The export of a compacted log has a {@link Version}, the
 * kept entries, a {@link Boundary}, and the log. The hash chain of the log does not cover kept
 * entries, so their lines form a chain of their own, from {@link #FIRST_HASH} to the boundary.
 */
sealed interface ExportMark {
  Hash FIRST_HASH = HashChain.ofContent(new byte[0]);

  /** Returns the line with its line feed. */
  byte[] line();

  /** The first line. An export without it has version 1. */
  record Version(long number) implements ExportMark {
    static final Version WITH_KEPT_ENTRIES = new Version(2);

    @Override
    public byte[] line() {
      return ("{\"version\":" + number + "}\n").getBytes(UTF_8);
    }
  }

  /**
   * Ends the kept entries.
   *
   * @param logFrom the sequence of the next line
   * @param completeAt a file that ends before this entry may lack the state of a stream
   * @param from the export has left out the entries before this one; 0 if the line does not say
   * @param origin the hash before entry 1, which names the cluster; null if the line has none
   */
  record Boundary(long logFrom, long completeAt, long from, @Nullable Hash origin, Hash hash)
      implements ExportMark {
    static Boundary after(
        Hash lastKept, long logFrom, long completeAt, long from, @Nullable Hash origin) {
      return new Boundary(
          logFrom,
          completeAt,
          from,
          origin,
          new HashChain().next(lastKept, logFrom, completeAt, 0, null, new byte[0]));
    }

    @Override
    public byte[] line() {
      return ("{\"logFrom\":"
              + logFrom
              + ",\"completeAt\":"
              + completeAt
              + ",\"from\":"
              + from
              + (origin == null ? "" : ",\"origin\":\"" + origin + "\"")
              + ",\"hash\":\""
              + hash
              + "\"}\n")
          .getBytes(UTF_8);
    }
  }

  /** Returns empty if a line is no mark. Accepts the same spellings as {@link EntryJsonLine}. */
  static Optional<ExportMark> parse(byte[] line) {
    Map<String, String> members = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    try (JsonParser json = JsonFactories.LOCAL.createParser(ObjectReadContext.empty(), line)) {
      if (json.nextToken() != JsonToken.START_OBJECT) {
        return Optional.empty();
      }
      JsonValues.readObject(json)
          .forEach(
              (name, value) -> {
                if (value != null) {
                  members.put(name, value.toString());
                }
              });
      if (json.nextToken() != null) {
        return Optional.empty();
      }
      return Optional.of(
          members.size() == 1
              ? new Version(number(members, "version"))
              : new Boundary(
                  number(members, "logFrom"),
                  number(members, "completeAt"),
                  members.containsKey("from") ? number(members, "from") : 0,
                  members.containsKey("origin") ? Hash.parse(members.get("origin")) : null,
                  Hash.parse(members.getOrDefault("hash", ""))));
    } catch (JacksonException | IllegalArgumentException noMark) {
      return Optional.empty();
    }
  }

  private static long number(Map<String, String> members, String name) {
    return Spelling.wholeNumber(members.getOrDefault(name, ""))
        .orElseThrow(IllegalArgumentException::new);
  }
}
