package io.replog.replication;

import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toUnmodifiableSet;

import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * An extension of the protocol between nodes. Each end of a link names its features when the link
 * opens, and the link has those that both have named. Releases up to 0.3.0 name none.
 */
public enum PeerFeature {
  /** {@link PeerMessage.ArchiveReport} */
  ARCHIVE_STATE("archive-state"),

  /** No message. It is evidence for {@link PeerRelease}. */
  ABSENCE("absence"),

  /** {@link PeerMessage.ClockReport} */
  EPOCH_CLOCKS("epoch-clocks"),

  /** {@link PeerMessage.FreeSpace} */
  FREE_SPACE("free-space"),

  /** {@link PeerMessage.HealthReport} */
  HEALTH("health"),

  /** {@link PeerMessage.KeptMessage}. A node that has used compaction requires it of its peers. */
  KEPT_FILES("kept-files"),

  /** {@link PeerMessage.ReadIndexRequest} and {@link PeerMessage.ReadIndexResponse} */
  READ_INDEX("read-index"),

  /** {@link PeerMessage.Subscribe} and {@link PeerMessage.StandbyLag} */
  SUBSCRIPTION("subscription");

  /** The header of the request and the response that open a link. */
  public static final String HEADER = "Replog-Features";

  /** The features that this node names. */
  public static final Set<PeerFeature> ALL = Set.of(values());

  private final String token;

  PeerFeature(String token) {
    this.token = token;
  }

  /** Returns this node's value of the header. */
  public static String header() {
    return ALL.stream().sorted().map(feature -> feature.token).collect(joining(", "));
  }

  /** Returns the features of this node that a peer's header lines name too. */
  public static Set<PeerFeature> sharedWith(List<String> headerLines) {
    List<String> named =
        Stream.of(String.join(",", headerLines).split(",", -1)).map(String::strip).toList();
    return ALL.stream()
        .filter(feature -> named.stream().anyMatch(feature.token::equalsIgnoreCase))
        .collect(toUnmodifiableSet());
  }
}
