package io.replog.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.core.ArchiveState;
import io.replog.core.ArchiveState.Use;
import io.replog.replication.PeerMessage.ArchiveReport;
import io.replog.replication.PeerMessage.FreeSpace;
import io.replog.replication.PeerMessage.HashRequest;
import io.replog.replication.PeerMessage.HashResponse;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class FeatureAdapterTest {
  private static final ArchiveReport REPORT =
      new ArchiveReport(new ArchiveState(Use.AT_URL, 0x50, 0x700, 2));

  /** What release 0.3.0 sends for {@link #REPORT}. */
  private static final long USE = ~0x53L;

  private static final long ORIGIN = ~0x4008_0000_0000_0703L;

  private final FeatureAdapter master = FeatureAdapter.ofOpener(Set.of());
  private final FeatureAdapter secondary = FeatureAdapter.ofAccepter(Set.of());

  @Test
  void aPeerGetsOnlyTheMessagesOfItsFeatures() {
    FeatureAdapter adapter = FeatureAdapter.ofAccepter(Set.of(PeerFeature.ARCHIVE_STATE));
    assertThat(adapter.outgoing(REPORT)).containsExactly(REPORT);
    assertThat(adapter.outgoing(new FreeSpace(1, 2, 3))).isEmpty();
  }

  @Test
  void aReleasedPeerGetsTheArchivesStateAsNegativeSequences() {
    assertThat(master.outgoing(REPORT))
        .containsExactly(new HashRequest(USE), new HashRequest(ORIGIN));
    assertThat(secondary.outgoing(REPORT))
        .containsExactly(new HashResponse(USE, null, USE), new HashResponse(ORIGIN, null, ORIGIN));
    assertThat(master.outgoing(new ArchiveReport(ArchiveState.NONE.withOrigin(9))))
        .containsExactly(new HashRequest(-1));
  }

  @Test
  void negativeSequencesBecomeAReport() throws MalformedMessageException {
    assertThat(secondary.incoming(new HashRequest(ORIGIN))).isNull();
    assertThat(secondary.incoming(new HashRequest(USE)))
        .isEqualTo(new ArchiveReport(new ArchiveState(Use.AT_URL, 0x50, 0, 0)));
    assertThat(secondary.incoming(new HashRequest(ORIGIN))).isEqualTo(REPORT);
    assertThat(master.incoming(new HashResponse(-2, null, -2)))
        .isEqualTo(new ArchiveReport(new ArchiveState(Use.WANTED, 0, 0, 0)));
    assertThat(secondary.incoming(new HashRequest(0))).isEqualTo(new HashRequest(0));
    assertThatThrownBy(() -> secondary.incoming(new HashRequest(Long.MIN_VALUE)))
        .isInstanceOf(MalformedMessageException.class);
  }

  @Test
  void aHeaderMayHaveSeveralLinesAndUnknownFeatures() {
    assertThat(PeerFeature.sharedWith(List.of(PeerFeature.header()))).isEqualTo(PeerFeature.ALL);
    assertThat(PeerFeature.sharedWith(List.of())).isEmpty();
    assertThat(PeerFeature.sharedWith(List.of("archive-state-2,,", "later,\tFree-Space ")))
        .containsExactly(PeerFeature.FREE_SPACE);
  }
}
