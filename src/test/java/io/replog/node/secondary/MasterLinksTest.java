package io.replog.node.secondary;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.replication.PeerLink;
import io.replog.replication.PeerMessage;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class MasterLinksTest {
  private final MasterLinks links = new MasterLinks();
  private final List<PeerLink> closed = new ArrayList<>();

  private IncomingLink open(String node) {
    IncomingLink link =
        new IncomingLink(
            new PeerLink() {
              @Override
              public void send(PeerMessage message) {}

              @Override
              public String peerVersion() {
                return "test";
              }

              @Override
              public long queuedBytes() {
                return 0;
              }

              @Override
              public void close() {
                closed.add(this);
              }
            });
    links.add(link, node);
    return link;
  }

  @Test
  void aSecondaryKeepsOnlyTheNewestLinksOfEachMaster() {
    IncomingLink ofStandby = open("master-1");
    List<IncomingLink> ofMaster = new ArrayList<>();
    for (int i = 0; i < 100; i++) {
      ofMaster.add(open("master-0"));
    }
    links.add(ofMaster.getFirst(), "master-0"); // a late status request

    int dropped = 100 - MasterLinks.MAX_PER_NODE;
    assertThat(links.all()).startsWith(ofStandby);
    assertThat(links.except(ofStandby)).isEqualTo(ofMaster.subList(dropped, 100));
    assertThat(closed)
        .isEqualTo(ofMaster.subList(0, dropped).stream().map(IncomingLink::link).toList());
  }
}
