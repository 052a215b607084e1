package io.replog.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.ArchiveState;
import io.replog.core.ArchiveState.Use;
import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import io.replog.storage.disk.UnreadableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Comparator;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * What a node knows about its cluster's archive, whatever its own settings say. With this note, a
 * master that lacks the setting trims nothing, and one that finds the store empty begins no second
 * archive, nor takes a shorter one. The active master tells the secondaries its note, and they tell
 * every other master.
 *
 * <p>On the node's thread only, except for {@link #hasArchive} and {@link #neededBy}.
 */
public final class ArchiveNote {
  /** Exists while the cluster has an archive. Earlier releases leave it empty. */
  public static final String FILE = "needs-archive";

  private static final Logger LOG = LoggerFactory.getLogger(ArchiveNote.class);
  private static final ArchiveState WANTED = new ArchiveState(Use.WANTED, 0, 0, 0);
  private static final ArchiveState SOMEWHERE = new ArchiveState(Use.AT_UNKNOWN_URL, 0, 0, 0);

  private final Disk disk;

  /** The uses and URLs that peers have reported. The last one says most. */
  private final NavigableSet<ArchiveState> heard =
      new TreeSet<>(Comparator.comparingLong(ArchiveState::packedUse));

  private volatile ArchiveState state = ArchiveState.NONE;

  /** The operator has asked to end the use of the archive. */
  private boolean isEnding;

  private boolean isGivenUp;
  private volatile @Nullable String neededBy;

  /** Where the cluster has archived before, as seen from one URL. */
  enum Past {
    NOWHERE,
    HERE,
    ELSEWHERE
  }

  public ArchiveNote(Disk disk) {
    this.disk = disk;
    try {
      if (disk.exists(FILE)) {
        state = read(disk);
      }
    } catch (IOException | IllegalArgumentException e) {
      LOG.warn("cannot read {}: {}", disk.describe(FILE), e.toString());
      state = SOMEWHERE;
      if (e instanceof UnreadableException) {
        replaceFile();
      }
    }
  }

  /** An empty file stands for any URL, and takes the next write in place. */
  private void replaceFile() {
    try {
      disk.replace(FILE, ByteBuffer.allocate(0));
    } catch (IOException e) {
      LOG.warn("cannot update {}: {}", disk.describe(FILE), e.toString());
    }
  }

  /**
   * Notes in a restored data directory where its log has come from.
   *
   * @param first the sequence with which that archive begins
   */
  public static void write(Disk disk, UUID cluster, String url, long first) throws IOException {
    write(disk, at(cluster, url).withOrigin(first));
  }

  /** Returns whether the cluster has an archive. */
  public boolean hasArchive() {
    return state.hasArchive();
  }

  /** This node has the setting. */
  public void require() {
    if (!hasArchive()) {
      set(state.withUseOf(WANTED));
    }
  }

  /** The operator wants to end the use of the archive. {@link #decideEnd} does it. */
  public void giveUp() {
    isEnding = true;
    heard.add(state);
  }

  public boolean isEnding() {
    return isEnding;
  }

  /**
   * Ends the use of the archive, unless a node needs it for a live stream's appends. As the master,
   * this node then tells the others. A node that copies the log may meet such a stream later, so no
   * decision is final.
   *
   * @param isNeeded whether a stream needs entries before a node's log, or may need them
   * @param stream that stream; null while the table does not tell
   */
  public void decideEnd(boolean isNeeded, @Nullable String stream) {
    isGivenUp = !isNeeded;
    if (!isNeeded) {
      set(state.withUseOf(ArchiveState.NONE));
    } else if (stream != null && !hasArchive()) {
      set(state.withUseOf(heard.getLast()));
    }
    neededBy = isNeeded ? stream : null;
  }

  /** Returns the stream that prevents the end of the archive, if one does. */
  @Nullable String neededBy() {
    return neededBy;
  }

  /** Returns whether this node, as the active master, has something to tell. */
  public boolean isWorthTelling() {
    return hasArchive() || isGivenUp;
  }

  public ArchiveState state() {
    return state;
  }

  /** A secondary takes the state of its master. */
  public void adopt(ArchiveState told) {
    if (isEnding) {
      learn(told);
    } else {
      set(told.hasArchive() ? told.withNewerOriginOf(state) : ArchiveState.NONE);
    }
  }

  /** A master or standby adds the state of a secondary to its own. It never forgets this way. */
  public void learn(ArchiveState told) {
    heard.add(told);
    ArchiveState known = told.hasArchive() ? state.withNewerOriginOf(told) : state;
    boolean saysMore = told.use().compareTo(state.use()) > 0;
    set(saysMore && !isEnding ? known.withUseOf(told) : known);
  }

  Past past(UUID cluster, String url) {
    ArchiveState here = at(cluster, url);
    if (heard.contains(here)) {
      set(state.withUseOf(here));
    }
    return switch (state.use()) {
      case NONE, WANTED -> Past.NOWHERE;
      case AT_UNKNOWN_URL -> Past.HERE;
      case AT_URL -> state.urlDigest() == here.urlDigest() ? Past.HERE : Past.ELSEWHERE;
    };
  }

  void onArchiveOpened(UUID cluster, String url) {
    set(state.withUseOf(at(cluster, url)));
  }

  /** Returns the first sequence of the origin that a master has last taken; null if unknown. */
  @Nullable Long originFirst() {
    return state.originFirst() > 0 ? state.originFirst() : null;
  }

  void onOriginTaken(long first) {
    set(state.withOrigin(first));
  }

  private void set(ArchiveState next) {
    boolean changesFile = !next.equals(state) && (hasArchive() || next.hasArchive());
    if (hasArchive() != next.hasArchive()) {
      LOG.info("the cluster {} an archive", next.hasArchive() ? "has" : "no longer has");
    }
    state = next;
    if (changesFile) {
      try {
        write(disk, next);
      } catch (IOException e) {
        LOG.warn("cannot update {}: {}", disk.describe(FILE), e.toString());
      }
    }
  }

  private static ArchiveState at(UUID cluster, String url) {
    String place = cluster + (url + "/").replaceAll("/+", "/");
    long bits = UUID.nameUUIDFromBytes(place.getBytes(UTF_8)).getMostSignificantBits();
    return new ArchiveState(Use.AT_URL, bits >>> (Long.SIZE - ArchiveState.DIGEST_BITS), 0, 0);
  }

  /** The file has two numbers, of which earlier releases write none or the first. */
  private static ArchiveState read(Disk disk) throws IOException {
    try (DiskFile file = disk.open(FILE, Disk.Access.READ)) {
      ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES);
      int length = file.read(bytes, 0);
      return length % Long.BYTES == 0 && bytes.getLong(0) > 0
          ? ArchiveState.unpack(bytes.getLong(0), bytes.getLong(Long.BYTES))
          : SOMEWHERE;
    }
  }

  private static void write(Disk disk, ArchiveState state) throws IOException {
    if (!state.hasArchive()) {
      disk.delete(FILE);
    } else {
      try (DiskFile file =
          disk.open(FILE, disk.exists(FILE) ? Disk.Access.WRITE : Disk.Access.CREATE)) {
        ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES);
        file.write(bytes.putLong(state.packedUse()).putLong(state.packedOrigin()).flip(), 0);
        file.force();
      }
    }
    disk.syncDirectory("");
  }
}
