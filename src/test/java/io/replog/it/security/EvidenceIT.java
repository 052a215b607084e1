package io.replog.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.evidence.Equivocation;
import io.replog.evidence.KeyRing;
import io.replog.evidence.LogHead;
import io.replog.evidence.NodeKeys;
import io.replog.evidence.NodeSigner;
import io.replog.evidence.Receipt;
import io.replog.evidence.SignedEvidence;
import io.replog.it.harness.Answer;
import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.replication.PeerLinkHandler;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.ReportEquivocation;
import io.replog.replication.http.HttpPeerTransport;
import io.replog.replication.http.OldPeers;
import io.replog.replication.http.PeersLoop;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Certified entries and receipts in a cluster of real processes with key files. */
@Tag("slow")
class EvidenceIT {
  private static final List<String> NODES =
      List.of("master-0", "secondary-0", "secondary-1", "secondary-2");

  @RegisterExtension final Processes processes = Processes.ofOneTest();

  private Path keys;

  private TestCluster withKeysOf(List<String> nodes) throws Exception {
    keys = Files.createDirectories(processes.newDirectory("keys"));
    SecureRandom random = new SecureRandom();
    for (String node : nodes) {
      NodeKeys pair = NodeKeys.generate(node, random);
      Files.writeString(keys.resolve(node + ".pub"), pair.publicPem());
      Files.writeString(keys.resolve(node + ".key"), pair.privatePem());
    }
    // The long timeout keeps the master writable while nodes are away: the append must time out and
    // not be refused.
    return TestCluster.with(processes)
        .secondaries(nodes.size() - 1)
        .setting("REPLOG_UNHEALTHY", "60s")
        .keys(keys)
        .make()
        .start();
  }

  @Test
  void aReceiptProvesAnEntryToAHolderOfThePublicKeys() throws Exception {
    TestCluster cluster = withKeysOf(NODES);
    long sequence = cluster.api().append(Append.of("signed").w("certified")).expect(201).sequence();
    Answer answer = cluster.api().get(receiptOf(sequence)).expect(200);

    KeyRing ring = KeyRing.read(keys);
    Receipt receipt = (Receipt) SignedEvidence.parse(answer.body());
    assertThat(receipt.verify(ring).faults()).isEmpty();
    assertThat(receipt.message()).isEqualTo("signed");
    String forged = answer.body().replace("\"signed\"", "\"forged\"");
    assertThat(verifyReceipt(answer.body(), "signed")).isZero();
    assertThat(verifyReceipt(forged, "forged")).isEqualTo(1);
    assertThat(cluster.api().cluster().list("evidence")).isEmpty();
    cluster.secondary(0).api().get(receiptOf(sequence)).expectProblem(421, "not-master");

    // three of the four nodes certify an entry, two do not
    cluster.secondary(2).process().kill();
    long second = cluster.api().append(Append.of("one less").w("certified")).expect(201).sequence();
    cluster.secondary(1).process().pause();
    long third =
        cluster
            .api()
            .append(Append.of("too few").w("certified").timeoutMs(500))
            .expect(202)
            .sequence();
    cluster.secondary(1).process().resume();
    Wait.until(
        "the third entry is certified when three nodes run",
        Duration.ofSeconds(30),
        () -> cluster.api().poll(receiptOf(third)).status() == 200);

    // the signatures survive a restart, and the signature for the last entry covers a batch
    cluster.master().process().kill();
    cluster.master().start();
    cluster.awaitActive();
    Receipt afterRestart =
        (Receipt) SignedEvidence.parse(cluster.api().get(receiptOf(second)).expect(200).body());
    assertThat(afterRestart.verify(ring).faults()).isEmpty();
    assertThat(cluster.api().append(Append.batch(List.of("a", "b")).w("certified")).status())
        .isEqualTo(201);
  }

  @Test
  void aProofReachesAllNodesAndSurvivesARestart() throws Exception {
    TestCluster cluster = withKeysOf(NODES);
    UUID id = UUID.fromString(cluster.api().cluster().text("clusterId"));
    NodeSigner signer = NodeSigner.read(keys.resolve("secondary-2.key"), "secondary-2");
    Hash hash = HashChain.origin(id);
    Equivocation proof =
        new Equivocation(
            signer.sign(new LogHead("secondary-2", id, 1, 1, 1, hash)),
            signer.sign(new LogHead("secondary-2", id, 1, 1, 2, hash)));
    try (var transport =
        new HttpPeerTransport(
            PeersLoop.INSTANCE,
            null,
            Duration.ofSeconds(5),
            Duration.ofSeconds(5),
            1 << 20,
            new OldPeers(System::nanoTime))) {
      transport.open(
          cluster.secondary(0).url().toString(),
          link -> link.send(new ReportEquivocation(proof)),
          new IgnoreMessages());
      cluster.nodes().forEach(node -> awaitProof(node, proof));
    }
    cluster.secondary(1).process().kill();
    cluster.secondary(1).start();
    cluster.secondary(1).awaitLive();
    awaitProof(cluster.secondary(1), proof);
    assertThat(cluster.secondary(1).data().resolve("evidence/secondary-2.json")).exists();

    // signatures of the node that the proof accuses count no more; the other nodes are enough
    cluster.awaitWhole();
    long sequence = cluster.api().append(Append.of("x").w("certified")).expect(201).sequence();
    assertThat(cluster.api().get(receiptOf(sequence)).expect(200).body())
        .doesNotContain("secondary-2");
  }

  private static void awaitProof(TestNode node, Equivocation proof) {
    Wait.until(
        node.id() + " shows the proof",
        Duration.ofSeconds(30),
        () -> node.api().poll("/cluster").body().contains("\"evidence\":[" + proof.toJson() + "]"));
  }

  private static final class IgnoreMessages implements PeerLinkHandler {
    @Override
    public void received(PeerMessage message) {}

    @Override
    public void closed(String why) {}
  }

  @Test
  void certifiedAppendsAndReceiptsNeedKeys() throws Exception {
    TestCluster cluster = TestCluster.with(processes).make().start();
    Json problem =
        cluster.api().append(Append.of("x").w("certified")).expectProblem(400, "invalid-request");
    assertThat(problem.text("detail")).contains("no public keys");
    cluster.api().append("x").expect(201);
    cluster.api().get(receiptOf(1)).expectProblem(400, "invalid-request");
  }

  /**
   * Returns the exit code of {@code replog verify-receipt}, which gets only the receipt and the
   * public keys.
   */
  private int verifyReceipt(String receipt, String message) {
    return processes
        .run(
            Map.of(),
            receipt,
            "verify-receipt",
            "-",
            "--keys",
            keys.toString(),
            "--message",
            message)
        .exitCode();
  }

  private static String receiptOf(long sequence) {
    return "/messages/" + sequence + "/receipt";
  }
}
