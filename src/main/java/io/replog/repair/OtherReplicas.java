package io.replog.repair;

import io.replog.config.Home;
import io.replog.config.NodeSettings;
import io.replog.core.NodeState;
import io.replog.core.Seat;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.disk.StorageException;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the nodes that may have a copy of the log, from this node's own settings and files: the
 * last active master, the declared secondaries, and the seats of the configurations. Used to repair
 * damage. Safe for use by any thread.
 */
public final class OtherReplicas {
  private static final Logger LOG = LoggerFactory.getLogger(OtherReplicas.class);
  private static final String LAST_MASTER = "last-master";
  private static final int MAX_URL_BYTES = 2048;

  private final NodeSettings settings;

  OtherReplicas(NodeSettings settings) {
    this.settings = settings;
  }

  /**
   * Writes the active master's URL to a file, so that a start that finds damage can ask this
   * master. The secondaries' URLs are in the state file. The file is only a hint, so it is not
   * fsynced.
   */
  public static void noteMaster(Path data, String url) {
    try (FileChannel file =
        FileDisk.open(
            data.resolve(LAST_MASTER),
            StandardOpenOption.WRITE,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING)) {
      file.write(ByteBuffer.wrap((url + "\n").getBytes(StandardCharsets.UTF_8)));
    } catch (IOException | StorageException e) {
      LOG.warn("cannot write the active master's URL: {}", e.getMessage());
    }
  }

  /**
   * URLs of the other nodes, the most likely source first.
   *
   * @param state this node's durable state, null if it cannot be read
   */
  Set<URI> urls(@Nullable NodeState state) {
    Set<URI> peers = new LinkedHashSet<>();
    Home home = settings.home();
    List<Seat> seats =
        state == null
            ? List.of()
            : state.membership().inForce().stream().flatMap(c -> c.seats().stream()).toList();
    if (home == null || isAtHome(home, seats)) {
      add(peers, lastMaster());
    }
    URI master = settings.master();
    if (master != null) {
      peers.add(master);
    }
    List<URI> declared = settings.secondaries();
    if (declared != null) {
      peers.addAll(declared);
    }
    seats.forEach(seat -> add(peers, Home.relocateTo(home, seat.url())));
    peers.remove(settings.advertise());
    return peers;
  }

  /** A master's URL has only its address, which in a copied directory is the original's master. */
  private static boolean isAtHome(Home home, List<Seat> seats) {
    return !seats.isEmpty()
        && seats.stream().allMatch(seat -> home.hasSamePods(Home.of(seat.url())));
  }

  private String lastMaster() {
    Path file = settings.data().resolve(LAST_MASTER);
    try {
      return Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)
              && Files.size(file) <= MAX_URL_BYTES
          ? Files.readString(file, StandardCharsets.UTF_8).strip()
          : "";
    } catch (IOException e) {
      LOG.warn("cannot read {}: {}", file, e.getMessage());
      return "";
    }
  }

  private static void add(Set<URI> peers, String url) {
    if (url.isEmpty()) {
      return;
    }
    try {
      URI peer = new URI(url);
      String scheme = String.valueOf(peer.getScheme());
      if (peer.getHost() != null && (scheme.equals("http") || scheme.equals("https"))) {
        peers.add(peer);
      }
    } catch (URISyntaxException e) {
      LOG.warn("ignoring an invalid node URL: {}", e.getMessage());
    }
  }
}
