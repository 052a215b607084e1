package io.replog.replication;

import io.replog.core.ArchiveState;
import io.replog.replication.PeerMessage.ArchiveReport;
import io.replog.replication.PeerMessage.HashRequest;
import io.replog.replication.PeerMessage.HashResponse;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the messages at one end of a link to the link's features. A peer closes the link on an
 * unknown message, so the adapter omits each message whose feature the peer lacks.
 *
 * <p>An {@link ArchiveReport} reaches such a peer too. Releases up to 0.3.0 exchange it as one or
 * two negative sequences in a {@link HashRequest} or {@link HashResponse}.
 */
public final class FeatureAdapter {
  /** A number from this one on has the origin. It is above every packed use. */
  private static final long FIRST_ORIGIN =
      ArchiveState.Use.AT_URL.code() + (1L << ArchiveState.DIGEST_BITS);

  private final Set<PeerFeature> features;
  private final boolean isOpener;

  /** The first half of the peer's latest report. */
  private @Nullable Long packedUse;

  private FeatureAdapter(Set<PeerFeature> features, boolean isOpener) {
    this.features = Set.copyOf(features);
    this.isOpener = isOpener;
  }

  /** Returns the adapter for the node that has opened a link. */
  public static FeatureAdapter ofOpener(Set<PeerFeature> features) {
    return new FeatureAdapter(features, true);
  }

  /** Returns the adapter for the secondary that has accepted a link. */
  public static FeatureAdapter ofAccepter(Set<PeerFeature> features) {
    return new FeatureAdapter(features, false);
  }

  public Set<PeerFeature> features() {
    return features;
  }

  /** Returns what the peer gets for a message. From any thread. */
  public List<PeerMessage> outgoing(PeerMessage message) {
    PeerFeature needed = message.feature();
    if (needed == null || features.contains(needed)) {
      return List.of(message);
    }
    if (!(message instanceof ArchiveReport(ArchiveState state))) {
      return List.of();
    }
    return state.hasArchive() && state.packedOrigin() > 0
        ? List.of(carrier(state.packedUse()), carrier(FIRST_ORIGIN + state.packedOrigin()))
        : List.of(carrier(state.packedUse()));
  }

  /** Returns what this node gets for a message of the peer, if anything. One call at a time. */
  public @Nullable PeerMessage incoming(PeerMessage message) throws MalformedMessageException {
    return switch (message) {
      case HashRequest(long sequence) when sequence < 0 -> report(~sequence);
      case HashResponse(long sequence, _, _) when sequence < 0 -> report(~sequence);
      default -> message;
    };
  }

  private PeerMessage carrier(long number) {
    return isOpener ? new HashRequest(~number) : new HashResponse(~number, null, ~number);
  }

  private @Nullable ArchiveReport report(long number) throws MalformedMessageException {
    if (number < FIRST_ORIGIN) {
      packedUse = number;
    } else if (packedUse == null) {
      return null; // the first half was lost, and the peer repeats both
    }
    try {
      return new ArchiveReport(ArchiveState.unpack(packedUse, Math.max(0, number - FIRST_ORIGIN)));
    } catch (IllegalArgumentException e) {
      throw new MalformedMessageException("invalid state of the archive: " + e.getMessage());
    }
  }
}
