package io.replog.node.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.config.Home;
import io.replog.core.Era;
import io.replog.core.NodeState;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.UnreadableException;
import io.replog.storage.log.DamagedFileException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a master on Kubernetes whether its cluster is a copy of one in another namespace, or of
 * another StatefulSet. Both would write to the same archive, so a copy only reads it.
 *
 * <p>The data decides, not the Kubernetes API: the URLs of the seats name the original, and a
 * copy's new seats do so too. A cluster without seats has only the master's disk, where a file
 * names the original. A recovery or restore drops the seats and begins an era, and so makes the
 * cluster an original wherever it runs.
 *
 * <p>On the node's thread only.
 */
public final class Ownership {
  private static final Logger LOG = LoggerFactory.getLogger(Ownership.class);
  private static final String FILE = "home";
  private static final String DRAFT = FILE + ".tmp";
  private static final int MAX_FILE_BYTES = 1024;

  private record Note(long era, Home home) {}

  private final @Nullable Home own;
  private final Disk disk;
  private final Supplier<NodeState> state;
  private @Nullable Note note;
  private boolean hasWarned;

  /**
   * @param own null outside of Kubernetes, where no cluster counts as a copy
   */
  Ownership(@Nullable Home own, Disk disk, Supplier<NodeState> state) {
    this.own = own;
    this.disk = disk;
    this.state = state;
    this.note = own == null ? null : read();
  }

  /** Returns the home of the cluster that this one was copied from, null if this is no copy. */
  public @Nullable Home original() {
    if (own == null) {
      return null;
    }
    Home owner = owner(own);
    return own.hasSamePods(owner) ? null : owner;
  }

  /**
   * Makes the owner outlast the seats. Returns false if the disk does not take the file; the last
   * seat must then stay.
   */
  boolean save() {
    if (own == null) {
      return true;
    }
    Note now = new Note(era(), owner(own));
    try {
      if (!now.equals(note)) {
        write(now);
        note = now;
      }
      return true;
    } catch (IOException e) {
      if (!hasWarned) {
        hasWarned = true;
        LOG.warn("cannot update {}: {}", disk.describe(FILE), e.toString());
      }
      return false;
    }
  }

  /** Release 0.6.0 gives a copy's new seats its own names, so any other name decides. */
  private Home owner(Home home) {
    return state.get().membership().inForce().stream()
        .flatMap(configuration -> configuration.seats().stream())
        .map(seat -> Home.of(seat.url()))
        .filter(Objects::nonNull)
        .min(Comparator.comparing(home::hasSamePods))
        .orElse(note != null && note.era() == era() ? note.home() : home);
  }

  private long era() {
    return Era.of(state.get().logEpoch());
  }

  private @Nullable Note read() {
    try {
      if (!disk.exists(FILE)) {
        return null;
      }
      try (DiskFile file = disk.open(FILE, Disk.Access.READ)) {
        ByteBuffer bytes = ByteBuffer.allocate(MAX_FILE_BYTES);
        int length = Math.max(0, file.read(bytes, 0));
        String[] words = new String(bytes.array(), 0, length, UTF_8).strip().split(" ", -1);
        if (words.length != 4) {
          throw new IOException("it must have an era, a StatefulSet, a Service and a namespace");
        }
        return new Note(Long.parseLong(words[0]), new Home(words[1], words[2], words[3]));
      }
    } catch (IOException | NumberFormatException e) {
      if (e instanceof UnreadableException sector
          && state.get().membership().inForce().stream().allMatch(c -> c.seats().isEmpty())) {
        throw new DamagedFileException(
            sector,
            "Delete this file. If this cluster is a copy of another one, first give it an archive"
                + " of its own");
      }
      LOG.warn("cannot read {}: {}", disk.describe(FILE), e.toString());
      return null;
    }
  }

  private void write(Note next) throws IOException {
    Home home = next.home();
    String line =
        "%d %s %s %s\n".formatted(next.era(), home.statefulSet(), home.service(), home.namespace());
    if (disk.exists(DRAFT)) {
      disk.delete(DRAFT);
    }
    try (DiskFile file = disk.open(DRAFT, Disk.Access.CREATE)) {
      file.write(UTF_8.encode(line), 0);
      file.force();
    }
    disk.rename(DRAFT, FILE);
    disk.syncDirectory("");
  }
}
