package io.replog.sim.security;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Records;
import io.replog.core.AppendOutcome;
import io.replog.core.AppendOutcome.Appended;
import io.replog.core.AppendOutcome.Refused;
import io.replog.core.AppendRequest;
import io.replog.core.Hash;
import io.replog.core.Refusal;
import io.replog.core.WriteConcern;
import io.replog.evidence.Attestation;
import io.replog.evidence.Equivocation;
import io.replog.evidence.KeyRing;
import io.replog.evidence.LogHead;
import io.replog.evidence.NodeSigner;
import io.replog.evidence.Receipt;
import io.replog.evidence.Signed;
import io.replog.node.api.MasterApi;
import io.replog.node.api.MasterApi.ReceiptResult;
import io.replog.node.api.MasterApi.TrimResult;
import io.replog.node.api.Node.Cancellable;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.Attest;
import io.replog.replication.PeerMessage.CertifyRequest;
import io.replog.replication.PeerMessage.GossipMessage;
import io.replog.replication.PeerMessage.Heads;
import io.replog.sim.harness.NetworkConditions;
import io.replog.sim.harness.PlantedPortBug;
import io.replog.sim.harness.SimClock;
import io.replog.sim.harness.SimCluster;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Trace;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Certified appends: which nodes attest an entry, and how a node that signs two histories is
 * convicted.
 */
@Tag("slow")
@Tag("simulated")
class CertifiedAppendTest {
  private static final Duration LONG = Duration.ofSeconds(20);

  /** Nodes whose attestations are lost on the way to the master. */
  private final Set<String> withoutAttestations = new java.util.HashSet<>();

  private final List<Attest> attested = new ArrayList<>();
  private final SimClock clock = new SimClock(Trace.off());
  private boolean twoHistories;
  private long forwardedHeads;

  /** The node with wrong attestations, and the change that makes them wrong. */
  private String liar = "";

  private UnaryOperator<Attestation> falsify = UnaryOperator.identity();

  private SimCluster cluster = cluster(1, 3, true);

  private SimCluster cluster(int masters, int secondaries, boolean keys) {
    var shape =
        new SimCluster.Shape(
            masters, secondaries, true, 10_000, NetworkConditions.FINE, 1_000_000, null);
    return SimCluster.of(keys ? shape.withKeys() : shape, clock, 7, new ChangedMessages());
  }

  /** Drops and changes attestations, and shows a second history to some secondaries. */
  private final class ChangedMessages implements PlantedPortBug {
    @Override
    public List<PeerMessage> intercept(
        SimCluster network, String from, String to, PeerMessage message) {
      if (message instanceof Attest attest) {
        attested.add(attest);
        return withoutAttestations.contains(from)
            ? List.of()
            : List.of(liar.equals(from) ? changed(attest) : attest);
      }
      forwardedHeads += message instanceof Heads ? 1 : 0;
      boolean toTheOthers = from.equals("master-0") && !to.equals("secondary-0");
      if (twoHistories
          && toTheOthers
          && message instanceof CertifyRequest(var mastership, var head)) {
        return List.of(new CertifyRequest(mastership, forged(head)));
      }
      return twoHistories && toTheOthers && message instanceof Heads(var heads)
          ? List.of(new Heads(heads.stream().map(this::forged).toList()))
          : List.of(message);
    }

    private Attest changed(Attest attest) {
      Attestation statement = attest.attestation().statement();
      NodeSigner signer = Objects.requireNonNull(cluster.node(statement.node()).keys().signer());
      return new Attest(signer.sign(falsify.apply(statement)));
    }

    private Signed<LogHead> forged(Signed<LogHead> original) {
      LogHead head = original.statement();
      NodeSigner signer = Objects.requireNonNull(cluster.node("master-0").keys().signer());
      return head.node().equals("master-0")
          ? signer.sign(Records.with(head, "hash", Hash.of(new byte[Hash.BYTES])))
          : original;
    }
  }

  @Test
  void aCertifiedAppendCompletesWhenAQuorumHasSigned() {
    start();
    Appended appended = (Appended) append("a", null);

    assertThat(appended.satisfied()).isTrue();
    assertThat(appended.committed()).isTrue();
    Receipt receipt = receipt(appended.lastSequence());
    assertThat(receipt.verify(ring()).faults()).isEmpty();
    assertThat(receipt.message()).isEqualTo("a");
    assertThat(receipt.votes()).hasSize(3);
  }

  @Test
  void aReceiptWaitsUntilEnoughNodesHaveSigned() {
    start();
    withoutAttestations.addAll(Set.of("secondary-0", "secondary-1"));
    Appended late = (Appended) append("a", Duration.ofSeconds(2));
    assertThat(late.satisfied()).isFalse();
    assertThat(late.committed()).isTrue();

    AtomicReference<ReceiptResult> answer = new AtomicReference<>();
    master().node().receipt(late.lastSequence(), "", Duration.ofSeconds(1), answer::set);
    assertThat(until(() -> answer.get() != null)).isTrue();
    assertThat(answer.get())
        .isEqualTo(new ReceiptResult.NoQuorum(3, 2, List.of("secondary-0", "secondary-1")));

    withoutAttestations.remove("secondary-1");
    assertThat(receipt(late.lastSequence()).votes())
        .extracting(Receipt.Vote::node)
        .containsExactly("master-0", "secondary-1", "secondary-2");
  }

  /** More appends wait than the master certifies at a time, and each fills a segment. */
  @Test
  void theMasterTrimsNoEntryWhoseAppendWaitsForSignatures() {
    start();
    withoutAttestations.addAll(Set.of("secondary-0", "secondary-1"));
    List<AppendOutcome> outcomes = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      var request =
          new AppendRequest(
              List.of(new byte[3000]), new WriteConcern.Certified(), true, null, null, null);
      var _ = master().node().append(request, outcomes::add);
      run(Duration.ofMillis(500));
    }
    List<TrimResult> trims = new ArrayList<>();
    master().node().trim(12, trims::add);
    run(Duration.ofSeconds(2));
    assertThat(trims)
        .containsExactly(new TrimResult.Done(1, "a certified append waits for signatures", null));

    withoutAttestations.clear();
    assertThat(until(() -> outcomes.size() == 12)).isTrue();
    assertThat(outcomes).allMatch(outcome -> ((Appended) outcome).satisfied());
    master().node().trim(12, trims::add);
    assertThat(until(() -> master().node().log().firstSequence() == 12)).isTrue();
  }

  @Test
  void theRetryOfACertifiedAppendDoesNotWaitBehindAppendsWithoutSignatures() {
    start();
    List<AppendOutcome> outcomes = new ArrayList<>();
    for (String key : "a b c d e f g h i j a".split(" ", -1)) {
      var request =
          new AppendRequest(
              List.of(new byte[1]), new WriteConcern.Certified(), true, null, null, key);
      var _ = master().node().append(request, outcomes::add);
      run(Duration.ofSeconds(1));
      withoutAttestations.addAll(Set.of("secondary-0", "secondary-1"));
    }
    assertThat(outcomes).hasSize(2).allMatch(outcome -> ((Appended) outcome).satisfied());
  }

  @Test
  void receiptsThatAreRequestedTogetherAreAllGiven() {
    start();
    withoutAttestations.addAll(Set.of("secondary-0", "secondary-1"));
    List<ReceiptResult> answers = new ArrayList<>();
    for (String message : List.of("a", "b", "c")) {
      long sequence = ((Appended) append(message, Duration.ofSeconds(2))).lastSequence();
      master().node().receipt(sequence, "", LONG, answers::add);
    }
    run(Duration.ofSeconds(1));
    assertThat(answers).isEmpty();

    withoutAttestations.clear();
    run(Duration.ofSeconds(2));
    assertThat(answers).hasSize(3).hasOnlyElementsOfType(ReceiptResult.Given.class);
  }

  @Test
  void requestsForReceiptsThatTimeOutDoNotOutrunTheSecondaries() {
    start();
    withoutAttestations.addAll(Set.of("secondary-0", "secondary-1"));
    var batch = Collections.nCopies(20, new byte[1]);
    var request = new AppendRequest(batch, new WriteConcern.All(), true, null, null, null);
    var _ = master().node().append(request, _ -> {});
    run(Duration.ofSeconds(2));

    for (int sequence = 1; sequence <= 20; sequence++) {
      var _ = master().node().receipt(sequence, "", Duration.ofMillis(1), _ -> {});
      run(Duration.ofMillis(3));
    }
    run(Duration.ofSeconds(2));

    // a heartbeat in between may end the first round
    assertThat(attested.stream().map(one -> one.attestation().statement().sequence()).distinct())
        .hasSizeBetween(1, 2);
  }

  @Test
  void aCancelledRequestForAReceiptMakesRoomForAnother() {
    start();
    withoutAttestations.addAll(Set.of("secondary-0", "secondary-1"));
    long sequence = ((Appended) append("a", Duration.ofSeconds(2))).lastSequence();
    List<Cancellable> waiting = new ArrayList<>();
    AtomicReference<ReceiptResult> answer = new AtomicReference<>();
    for (int i = 0; i < 256; i++) {
      waiting.add(master().node().receipt(sequence, "", LONG, answer::set));
    }
    run(Duration.ofMillis(10));
    assertThat(answer.get()).isNull();

    var _ = master().node().receipt(sequence, "", LONG, answer::set);
    run(Duration.ofMillis(10));
    assertThat(answer.get()).isEqualTo(new ReceiptResult.Overloaded(256));

    answer.set(null);
    waiting.getFirst().close();
    var _ = master().node().receipt(sequence, "", LONG, answer::set);
    run(Duration.ofMillis(10));
    assertThat(answer.get()).isNull();
  }

  @Test
  void anAttestationForAnotherEpochDoesNotCount() {
    falsify = a -> Records.with(a, "epoch", a.epoch() + 1);
    assertTheLiarsAttestationDoesNotCount();
  }

  @Test
  void anAttestationOfAnotherEntryDoesNotCount() {
    Hash other = Hash.of(new byte[Hash.BYTES]);
    falsify = a -> Records.with(a, "hash", other);
    assertTheLiarsAttestationDoesNotCount();
  }

  private void assertTheLiarsAttestationDoesNotCount() {
    start();
    liar = "secondary-0";
    for (int i = 0; i < 5; i++) {
      Appended appended = (Appended) append("m" + i, null);
      assertThat(appended.satisfied()).isTrue();
      Receipt receipt = receipt(appended.lastSequence());
      assertThat(receipt.verify(ring()).faults()).isEmpty();
      assertThat(receipt.votes())
          .extracting(Receipt.Vote::node)
          .containsExactly("master-0", "secondary-1", "secondary-2");
    }
  }

  @Test
  void nodesForwardEachHeadOnce() {
    start();
    append("a", null);
    pass(Duration.ofSeconds(3));
    long before = forwardedHeads;
    assertThat(before).isPositive();
    pass(Duration.ofSeconds(5));
    assertThat(forwardedHeads).isEqualTo(before);
  }

  private void pass(Duration time) {
    long end = clock.nowNanos() + time.toNanos();
    assertThat(until(() -> clock.nowNanos() >= end)).isTrue();
  }

  @Test
  void nodesAttestAnEntryAgainAfterARestartOfAll() {
    start();
    Appended appended = (Appended) append("a", null);
    cluster.nodes().forEach(SimNode::kill);
    cluster.nodes().forEach(SimNode::start);
    assertThat(until(() -> master().activeEpoch() > 0)).isTrue();

    assertThat(receipt(appended.lastSequence()).verify(ring()).faults()).isEmpty();
  }

  @Test
  void aNodeAttestsOnlyEntriesThatItsDiskRecordsAsCommitted() {
    start();
    for (int i = 0; i < 5; i++) {
      assertThat(((Appended) append("m" + i, null)).satisfied()).isTrue();
    }
    for (Attest attest : attested) {
      SimNode signer = cluster.node(attest.attestation().statement().node());
      long sequence = attest.attestation().statement().sequence();
      assertThat(signer.node().log().mark().committedSequence()).isGreaterThanOrEqualTo(sequence);
      assertThat(signer.node().log().hashAt(sequence))
          .contains(attest.attestation().statement().hash());
    }
    assertThat(attested).isNotEmpty();
  }

  @Test
  void certifiedAppendsNeedEnoughKeys() {
    cluster = cluster(1, 3, false);
    start();
    assertThat(why(append("a", null))).contains("no public keys");

    cluster = cluster(1, 2, true);
    start();
    assertThat(why(append("a", null))).contains("4 nodes or more").contains("has 3");
  }

  @Test
  void onlyCommittedEntriesHaveReceipts() {
    start();
    AtomicReference<ReceiptResult> answer = new AtomicReference<>();
    master().node().receipt(9, "", LONG, answer::set);
    assertThat(until(() -> answer.get() != null)).isTrue();
    assertThat(answer.get()).isEqualTo(new ReceiptResult.NotFound(0));

    answer.set(null);
    cluster.node("secondary-0").node().receipt(1, "", LONG, answer::set);
    assertThat(answer.get()).isEqualTo(new MasterApi.NotMaster("http://master-0:8080"));
  }

  @Test
  void allNodesConvictAMasterWithTwoHistoriesAndAnotherOneLeads() {
    cluster = cluster(2, 3, true);
    start();
    assertThat(((Appended) append("a", null)).satisfied()).isTrue();
    twoHistories = true;
    Appended never = (Appended) append("b", Duration.ofSeconds(3));
    assertThat(never.satisfied()).isFalse();

    assertThat(until(() -> cluster.nodes().stream().allMatch(this::convicts))).isTrue();
    assertThat(until(() -> cluster.node("master-1").activeEpoch() > 0)).isTrue();
    twoHistories = false;
    // the nodes still accept the convicted master's log, and keep the proof after a restart
    cluster.secondaries().forEach(SimNode::kill);
    cluster.secondaries().forEach(SimNode::start);
    assertThat(cluster.secondaries()).allMatch(this::convicts);
    assertThat(until(() -> cluster.node("master-1").node().cluster().readWrite())).isTrue();
    assertThat(until(() -> master().activeEpoch() == 0)).isTrue();
  }

  @Test
  void anInvalidProofConvictsNoNode() {
    start();
    NodeSigner signer = Objects.requireNonNull(cluster.node("secondary-0").keys().signer());
    var cluster0 = Objects.requireNonNull(master().state().clusterId());
    Signed<LogHead> one = signer.sign(new LogHead("secondary-0", cluster0, 1, 1, 1, hash(1)));
    LogHead other = new LogHead("secondary-0", cluster0, 1, 1, 2, hash(2));
    GossipMessage badSignature =
        new PeerMessage.ReportEquivocation(
            new Equivocation(one, new Signed<>(other, one.signature())));
    var handler = Objects.requireNonNull(cluster.node("secondary-1").accept(new RecordingLink()));
    handler.received(badSignature);
    run(Duration.ofSeconds(1));
    assertThat(cluster.node("secondary-1").node().evidence()).isEmpty();

    handler.received(new PeerMessage.ReportEquivocation(new Equivocation(one, signer.sign(other))));
    assertThat(until(() -> cluster.nodes().stream().allMatch(this::convicts))).isTrue();
  }

  /** A secondary may convict the master before it knows the addresses of the other secondaries. */
  @Test
  void aNodeRepliesToHeadsOfAConvictedNodeWithTheProof() {
    start();
    NodeSigner signer = Objects.requireNonNull(master().keys().signer());
    var cluster0 = Objects.requireNonNull(master().state().clusterId());
    Signed<LogHead> one = signer.sign(new LogHead("master-0", cluster0, 1, 901, 901, hash(1)));
    Signed<LogHead> other = signer.sign(new LogHead("master-0", cluster0, 1, 901, 902, hash(2)));
    var link = new RecordingLink();
    var handler = Objects.requireNonNull(cluster.node("secondary-1").accept(link));
    handler.received(new Heads(List.of(one)));
    run(Duration.ofSeconds(1));
    assertThat(link.sent).isEmpty();

    handler.received(new Heads(List.of(other)));
    run(Duration.ofSeconds(1));
    assertThat(link.sent)
        .singleElement()
        .isEqualTo(new PeerMessage.ReportEquivocation(new Equivocation(one, other)));
  }

  private static final class RecordingLink implements io.replog.replication.PeerLink {
    private final List<PeerMessage> sent = new ArrayList<>();

    @Override
    public void send(PeerMessage message) {
      sent.add(message);
    }

    @Override
    public String peerVersion() {
      return "test";
    }

    @Override
    public long queuedBytes() {
      return 0;
    }

    @Override
    public void close() {}
  }

  private static Hash hash(int of) {
    byte[] bytes = new byte[Hash.BYTES];
    bytes[0] = (byte) of;
    return Hash.of(bytes);
  }

  private boolean convicts(SimNode node) {
    List<Equivocation> proofs = Objects.requireNonNull(node.node().evidence());
    return proofs.size() == 1 && proofs.getFirst().isValid(ring());
  }

  private void start() {
    cluster.start();
    assertThat(until(() -> master().up() && master().node().cluster().readWrite())).isTrue();
  }

  private SimNode master() {
    return cluster.node("master-0");
  }

  private KeyRing ring() {
    return Objects.requireNonNull(master().keys().ring());
  }

  private AppendOutcome append(String text, Duration timeout) {
    AtomicReference<AppendOutcome> outcome = new AtomicReference<>();
    var request =
        new AppendRequest(
            List.of(text.getBytes(UTF_8)), new WriteConcern.Certified(), true, timeout, null, null);
    var _ = master().node().append(request, outcome::set);
    assertThat(until(() -> outcome.get() != null)).isTrue();
    return outcome.get();
  }

  private static String why(AppendOutcome outcome) {
    return ((Refusal.NoEvidence) ((Refused) outcome).why()).why();
  }

  private Receipt receipt(long sequence) {
    AtomicReference<ReceiptResult> answer = new AtomicReference<>();
    master().node().receipt(sequence, "", Duration.ofSeconds(10), answer::set);
    assertThat(until(() -> answer.get() != null)).isTrue();
    assertThat(answer.get()).isInstanceOf(ReceiptResult.Given.class);
    return ((ReceiptResult.Given) answer.get()).receipt().get().orElseThrow();
  }

  private void run(Duration time) {
    long end = clock.nowNanos() + time.toNanos();
    boolean more = true;
    while (more) {
      more = clock.step(end);
    }
  }

  private boolean until(BooleanSupplier condition) {
    long end = clock.nowNanos() + LONG.toNanos();
    while (!condition.getAsBoolean()) {
      if (!clock.step(end)) {
        return condition.getAsBoolean();
      }
    }
    return true;
  }
}
