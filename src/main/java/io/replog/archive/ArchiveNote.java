package io.replog.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.storage.disk.Disk;
import io.replog.storage.disk.DiskFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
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
  /** Exists unless the note is {@link #NONE}. Earlier releases leave it empty. */
  public static final String FILE = "needs-archive";

  private static final Logger LOG = LoggerFactory.getLogger(ArchiveNote.class);
  private static final long NONE = 0;

  /** A node has the setting, but no master is known to have reached the store. */
  private static final long WANTED = 1;

  /** The note of an earlier release: an archive has begun at some URL. */
  private static final long SOMEWHERE = 2;

  /** From this value on, a note is the {@link #digest} of the URL at which an archive has begun. */
  private static final long FIRST_DIGEST = 3;

  /** From this value on, which is above every digest, a message has the {@link #beginning}. */
  private static final long FIRST_BEGINNING = FIRST_DIGEST + (1L << 62);

  private static final long SEQUENCES = 1L << 50;
  private static final long MAX_CHANGES = (1L << 11) - 1;

  private final Disk disk;
  private final Set<Long> heard = new HashSet<>();
  private volatile long value;

  /**
   * The first sequence of the archive's origin, 0 if unknown, plus {@link #SEQUENCES} for each time
   * that it has changed. So the highest number is the latest, whichever way the origin has moved.
   */
  private long beginning;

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
        ByteBuffer bytes = read(disk);
        value = bytes.getLong(0) > NONE ? bytes.getLong(0) : SOMEWHERE;
        beginning = bytes.getLong(Long.BYTES);
      }
    } catch (IOException e) {
      LOG.warn("cannot read {}: {}", disk.describe(FILE), e.toString());
      value = SOMEWHERE;
    }
  }

  /**
   * Notes in a restored data directory where its log has come from.
   *
   * @param first the sequence with which that archive begins
   */
  public static void write(Disk disk, UUID cluster, String url, long first) throws IOException {
    write(disk, digest(cluster, url), first < SEQUENCES ? first : 0);
  }

  /** Returns whether the cluster has an archive. */
  public boolean hasArchive() {
    return value != NONE;
  }

  /** This node has the setting. */
  public void require() {
    set(Math.max(value, WANTED));
  }

  /** The operator wants to end the use of the archive. {@link #decideEnd} does it. */
  public void giveUp() {
    isEnding = true;
    heard.add(value);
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
      set(NONE);
    } else if (stream != null && value == NONE) {
      set(Collections.max(heard));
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

  /**
   * Returns the note as negative sequences. Each travels in a request for a hash, or in the answer,
   * because earlier releases take these for an unknown entry, but close a link on a new message.
   */
  public List<Long> asSequences() {
    return hasArchive() && beginning > 0
        ? List.of(~value, ~(FIRST_BEGINNING + beginning))
        : List.of(~value);
  }

  /** A secondary takes the note of its master. */
  public void adopt(long sequence) {
    if (~sequence >= FIRST_BEGINNING) {
      learn(sequence);
    } else if (isEnding) {
      heard.add(~sequence);
    } else {
      beginning = ~sequence == NONE ? 0 : beginning;
      set(~sequence);
    }
  }

  /** A master or standby adds the note of a secondary to its own. It never forgets this way. */
  public void learn(long sequence) {
    if (~sequence >= FIRST_BEGINNING) {
      raiseBeginning(~sequence - FIRST_BEGINNING);
      return;
    }
    heard.add(~sequence);
    if (!isEnding && value < Math.min(~sequence, FIRST_DIGEST)) {
      set(~sequence);
    }
  }

  Past past(UUID cluster, String url) {
    long here = digest(cluster, url);
    if (heard.contains(here)) {
      set(here);
    }
    if (value == here || value == SOMEWHERE) {
      return Past.HERE;
    }
    return value < SOMEWHERE ? Past.NOWHERE : Past.ELSEWHERE;
  }

  void onArchiveOpened(UUID cluster, String url) {
    set(digest(cluster, url));
  }

  /** Returns the first sequence of the origin that a master has last taken; null if unknown. */
  @Nullable Long originFirst() {
    return beginning % SEQUENCES > 0 ? beginning % SEQUENCES : null;
  }

  void onOriginTaken(long first) {
    long sequence = first < SEQUENCES ? first : 0;
    if (sequence != beginning % SEQUENCES) {
      raiseBeginning(Math.min(beginning / SEQUENCES + 1, MAX_CHANGES) * SEQUENCES + sequence);
    }
  }

  private void raiseBeginning(long next) {
    if (next > beginning) {
      beginning = next;
      if (hasArchive()) {
        save();
      }
    }
  }

  private void set(long next) {
    if (next == value) {
      return;
    }
    if (value == NONE || next == NONE) {
      LOG.info("the cluster {} an archive", next == NONE ? "no longer has" : "has");
    }
    value = next;
    save();
  }

  private void save() {
    try {
      write(disk, value, beginning);
    } catch (IOException e) {
      LOG.warn("cannot update {}: {}", disk.describe(FILE), e.toString());
    }
  }

  private static long digest(UUID cluster, String url) {
    String place = cluster + (url + "/").replaceAll("/+", "/");
    long bits = UUID.nameUUIDFromBytes(place.getBytes(UTF_8)).getMostSignificantBits();
    return FIRST_DIGEST + (bits >>> 2);
  }

  /** Returns both numbers; 0 for one that the file lacks. */
  private static ByteBuffer read(Disk disk) throws IOException {
    try (DiskFile file = disk.open(FILE, Disk.Access.READ)) {
      ByteBuffer bytes = ByteBuffer.allocate(2 * Long.BYTES);
      int length = file.read(bytes, 0);
      return length % Long.BYTES == 0 ? bytes.clear() : ByteBuffer.allocate(bytes.capacity());
    }
  }

  private static void write(Disk disk, long value, long beginning) throws IOException {
    if (value == NONE) {
      disk.delete(FILE);
    } else {
      try (DiskFile file =
          disk.open(FILE, disk.exists(FILE) ? Disk.Access.WRITE : Disk.Access.CREATE)) {
        file.write(ByteBuffer.allocate(2 * Long.BYTES).putLong(value).putLong(beginning).flip(), 0);
        file.force();
      }
    }
    disk.syncDirectory("");
  }
}
