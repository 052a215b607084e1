package io.replog.storage.recovery;

import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.NodeRole;
import io.replog.core.NodeState;
import io.replog.core.Seat;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.DiskFullException;
import io.replog.storage.disk.UnreadableException;
import io.replog.storage.log.Checksum;
import io.replog.storage.log.DamagedFileException;
import io.replog.storage.log.LogFiles;
import io.replog.storage.log.UnsupportedFormatException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The file with the {@link NodeState}. {@code DataDirectory} reads it when a node starts and
 * replaces it at each change. The file consists of readable {@code key=value} lines. The first line
 * is the format version. The last line is a CRC-32C of all lines before it.
 *
 * <p>Each write replaces the complete file: it writes and fsyncs a temporary file, renames it and
 * fsyncs the directory. There is no backup of the previous state, because a node that falls back to
 * an older state would forget a promise.
 *
 * <p>While a node runs, only the node thread writes this file. Any thread may read it.
 */
public final class StateFile {
  static final int VERSION = NodeState.KEPT_FILES_FORMAT;

  private static final int MAX_BYTES = 1 << 20;
  private static final String NONE = "-";
  private static final String ROLE = "role";

  private final Disk disk;

  public StateFile(Disk disk) {
    this.disk = disk;
  }

  /**
   * Reads the state. Returns empty if there is no state file.
   *
   * @throws DamagedFileException if the file is unreadable or malformed
   * @throws UnsupportedFormatException if a later release wrote the file
   */
  public Optional<NodeState> read() throws IOException {
    if (!disk.exists(LogFiles.STATE)) {
      return Optional.empty();
    }
    try (DiskFile file = disk.open(LogFiles.STATE, Disk.Access.READ)) {
      ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(file.size(), MAX_BYTES));
      file.read(bytes, 0);
      return Optional.of(parse(disk.describe(LogFiles.STATE), bytes.flip()));
    } catch (UnreadableException sector) {
      throw DamagedFileException.inState(sector);
    }
  }

  /**
   * Replaces the state. The new state is durable on return.
   *
   * @throws DiskFullException if the disk did not take the new state; the file has the old one, and
   *     the write can be retried
   * @throws IOException if an fsync failed; the file has either the old or the new state
   */
  public void write(NodeState state) throws IOException {
    try (DiskFile file = writeTemporary(state)) {
      file.force();
    }
    try {
      disk.rename(LogFiles.STATE_TEMPORARY, LogFiles.STATE);
    } catch (IOException e) {
      if (disk.exists(LogFiles.STATE_TEMPORARY)) {
        throw new DiskFullException(disk.describe(LogFiles.STATE), e);
      }
      throw e;
    }
    disk.syncDirectory("");
  }

  private DiskFile writeTemporary(NodeState state) throws IOException {
    DiskFile file = null;
    try {
      disk.delete(LogFiles.STATE_TEMPORARY);
      file = disk.open(LogFiles.STATE_TEMPORARY, Disk.Access.CREATE);
      file.write(ByteBuffer.wrap(format(state).getBytes(StandardCharsets.UTF_8)), 0);
      return file;
    } catch (IOException e) {
      if (file != null) {
        file.close();
      }
      throw new DiskFullException(disk.describe(LogFiles.STATE), e);
    }
  }

  public static String format(NodeState state) {
    StringBuilder out = new StringBuilder();
    line(out, "format", state.format());
    line(out, "node", escape(state.node()));
    NodeRole role = state.role();
    if (role != null) {
      line(out, ROLE, role.name().toLowerCase(Locale.ROOT));
    }
    line(out, "store", state.store());
    line(out, "cluster", orNone(state.clusterId()));
    line(out, "promised.epoch", state.promisedEpoch());
    line(out, "promised.to", orNone(state.promisedTo()));
    line(out, "log.epoch", state.logEpoch());
    line(out, "log.epoch.store", orNone(state.logEpochStore()));
    line(out, "incumbent.epoch", state.incumbentEpoch());
    configuration(out, "committed", state.membership().committed());
    Configuration proposed = state.membership().proposed();
    if (proposed != null) {
      configuration(out, "proposed", proposed);
    }
    byte[] bytes = out.toString().getBytes(StandardCharsets.UTF_8);
    line(out, "crc32c", "%08x".formatted(Checksum.of(bytes, 0, bytes.length)));
    return out.toString();
  }

  private static void configuration(StringBuilder out, String name, Configuration configuration) {
    line(out, name + ".epoch", configuration.epoch());
    line(out, name + ".version", configuration.version());
    line(out, name + ".seats", configuration.seats().size());
    for (Seat seat : configuration.seats()) {
      line(
          out,
          name + ".seat",
          orNone(seat.store()) + " " + escape(seat.node()) + " " + escape(seat.url()));
    }
  }

  private static void line(StringBuilder out, String key, Object value) {
    out.append(key).append('=').append(value).append('\n');
  }

  private static String orNone(@Nullable UUID id) {
    return id == null ? NONE : id.toString();
  }

  /**
   * Escapes control characters, spaces and percent signs as {@code %xx}, as in a URL, so that a
   * value stays on its line and in its column.
   */
  private static String escape(String text) {
    StringBuilder out = new StringBuilder();
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c <= ' ' || c == '%' || c == 0x7f) {
        out.append("%%%02x".formatted((int) c));
      } else {
        out.append(c);
      }
    }
    return out.toString();
  }

  public static NodeState parse(String file, ByteBuffer bytes) {
    return new Parser(file, bytes).state();
  }

  /**
   * Parses the lines in the order in which they are written. Reports any other content as damage.
   */
  private static final class Parser {
    private final String file;
    private final String text;
    private final List<String> lines;
    private int next;

    Parser(String file, ByteBuffer bytes) {
      this.file = file;
      this.text = StandardCharsets.UTF_8.decode(bytes).toString();
      this.lines = new ArrayList<>(List.of(text.split("\n", -1)));
    }

    NodeState state() {
      checkCrc(); // first: a damaged version is not the version of another release
      long version = number("format");
      if (version > VERSION) {
        throw new UnsupportedFormatException(file, version, VERSION);
      }
      if (version < NodeState.FIRST_FORMAT) {
        throw damaged("format version " + version);
      }
      NodeState state =
          new NodeState(
              unescape(value("node")),
              role(),
              required("store"),
              id("cluster"),
              new NodeState.Epoch(number("promised.epoch"), id("promised.to")),
              new NodeState.Epoch(number("log.epoch"), id("log.epoch.store")),
              number("incumbent.epoch"),
              membership(),
              (int) version);
      if (next != lines.size() - 2) {
        throw damaged("an unknown line");
      }
      return state;
    }

    private void checkCrc() {
      int line = lines.size() - 2;
      int at = text.lastIndexOf("crc32c=");
      if (line < 1 || !lines.get(line).startsWith("crc32c=") || !lines.getLast().isEmpty()) {
        next = Math.max(line + 1, 1);
        throw damaged("the last line is not a checksum");
      }
      byte[] covered = text.substring(0, at).getBytes(StandardCharsets.UTF_8);
      String sum = "%08x".formatted(Checksum.of(covered, 0, covered.length));
      if (!lines.get(line).equals("crc32c=" + sum)) {
        next = line + 1;
        throw damaged("wrong checksum, expected " + sum);
      }
    }

    /**
     * Returns the role, or null if the line is missing: the directory was never opened for a role.
     */
    private @Nullable NodeRole role() {
      if (!lines.get(next).startsWith(ROLE + "=")) {
        return null;
      }
      String value = value(ROLE);
      return switch (value) {
        case "master" -> NodeRole.MASTER;
        case "secondary" -> NodeRole.SECONDARY;
        default -> throw damaged("neither master nor secondary: " + value);
      };
    }

    private Membership membership() {
      Configuration committed = configuration("committed");
      boolean transition = lines.get(next).startsWith("proposed.");
      return new Membership(committed, transition ? configuration("proposed") : null);
    }

    private Configuration configuration(String name) {
      long epoch = number(name + ".epoch");
      long version = number(name + ".version");
      long count = number(name + ".seats");
      List<Seat> seats = new ArrayList<>();
      for (long i = 0; i < count; i++) {
        String[] parts = value(name + ".seat").split(" ", -1);
        if (parts.length != 3) {
          throw damaged("a seat must have a store, a node and a URL");
        }
        seats.add(new Seat(unescape(parts[1]), parse(parts[0]), unescape(parts[2])));
      }
      try {
        return new Configuration(epoch, version, seats);
      } catch (IllegalArgumentException e) {
        throw damaged(String.valueOf(e.getMessage()));
      }
    }

    private String value(String key) {
      String line = next < lines.size() ? lines.get(next) : "";
      next++;
      if (!line.startsWith(key + "=")) {
        throw damaged("expected " + key + "=");
      }
      return line.substring(key.length() + 1);
    }

    private long number(String key) {
      String value = value(key);
      if (!value.matches("[0-9]{1,18}")) {
        throw damaged("not a number: " + value);
      }
      return Long.parseLong(value);
    }

    private UUID required(String key) {
      UUID id = id(key);
      if (id == null) {
        throw damaged(key + " is missing");
      }
      return id;
    }

    private @Nullable UUID id(String key) {
      return parse(value(key));
    }

    private @Nullable UUID parse(String value) {
      if (value.equals(NONE)) {
        return null;
      }
      try {
        return UUID.fromString(value);
      } catch (IllegalArgumentException e) {
        throw damaged("not an id: " + value);
      }
    }

    private String unescape(String text) {
      StringBuilder out = new StringBuilder();
      for (int i = 0; i < text.length(); i++) {
        if (text.charAt(i) != '%') {
          out.append(text.charAt(i));
          continue;
        }
        if (i + 2 >= text.length()
            || Character.digit(text.charAt(i + 1), 16) < 0
            || Character.digit(text.charAt(i + 2), 16) < 0) {
          throw damaged("a stray % in " + text);
        }
        out.append((char) Integer.parseInt(text.substring(i + 1, i + 3), 16));
        i += 2;
      }
      return out.toString();
    }

    private DamagedFileException damaged(String what) {
      return new DamagedFileException(
          file, "%s, line %d: %s; the node must be reformatted".formatted(file, next, what));
    }
  }
}
