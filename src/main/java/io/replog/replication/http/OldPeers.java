package io.replog.replication.http;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The peers whose links this node has lately refused, because their version is too old. Both ends
 * of a link record them here, and {@code GET /cluster} shows them. Thread-safe.
 */
public final class OldPeers {
  private static final Logger LOG = LoggerFactory.getLogger(OldPeers.class);

  /** The minor number of the oldest version that a peer may run. */
  private static final int OLDEST_MINOR = 13;

  private static final String OLDEST = "0." + OLDEST_MINOR + ".0";
  private static final Pattern MINOR = Pattern.compile("0\\.([0-9]{1,9})\\..*");

  public static final String CAUSE = "runs a version before " + OLDEST;
  public static final String REMEDY =
      "upgrade all nodes to "
          + OLDEST
          + " first, or stop all nodes and then start them with the new version";
  public static final String RUNBOOK = "upgrades.md#older-clusters";

  /** A master repeats a refused link within seconds. */
  private static final Duration SHOWN_FOR = Duration.ofSeconds(20);

  /** Further peers are refused too, but neither shown nor logged. */
  private static final int MAX_PEERS = 100;

  private final LongSupplier nanoTime;
  private final Map<String, Long> refusedNanos = new TreeMap<>();

  public OldPeers(LongSupplier nanoTime) {
    this.nanoTime = nanoTime;
  }

  /** Returns whether a peer of this version is too old. A build without a version is not. */
  static boolean isOld(String version) {
    Matcher minor = MINOR.matcher(version);
    return minor.matches() && Integer.parseInt(minor.group(1)) < OLDEST_MINOR;
  }

  /** Returns the URL of each refused secondary, and the address of each refused master. */
  public synchronized List<String> current() {
    refusedNanos.values().removeIf(nanos -> nanoTime.getAsLong() - nanos >= SHOWN_FOR.toNanos());
    return List.copyOf(refusedNanos.keySet());
  }

  /** Records a refusal, and returns its reason. */
  synchronized String refuse(String peer) {
    String why = "the node at %s %s; %s (docs/operate/%s)".formatted(peer, CAUSE, REMEDY, RUNBOOK);
    boolean hasRoom = current().size() < MAX_PEERS || refusedNanos.containsKey(peer);
    if (hasRoom && refusedNanos.put(peer, nanoTime.getAsLong()) == null) {
      LOG.warn("refusing a peer why={}", why);
    }
    return why;
  }
}
