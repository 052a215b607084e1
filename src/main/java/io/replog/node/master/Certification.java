package io.replog.node.master;

import io.replog.core.CommitTracker;
import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.evidence.Attestation;
import io.replog.evidence.KeyRing;
import io.replog.evidence.LogHead;
import io.replog.evidence.NodeSigner;
import io.replog.evidence.Receipt;
import io.replog.evidence.Signed;
import io.replog.node.api.MasterApi.NotMaster;
import io.replog.node.api.MasterApi.ReceiptResult;
import io.replog.node.api.Node.Cancellable;
import io.replog.node.evidence.Attestor;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeLoop;
import io.replog.node.membership.MasterContext;
import io.replog.node.replicator.Replicators;
import io.replog.node.replicator.SecondaryReplicator;
import io.replog.replication.PeerMessage.CertifyRequest;
import io.replog.replication.PeerMessage.Heads;
import io.replog.replication.PeerMessage.Mastership;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptMessages.Message;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Certifies entries for an {@link ActiveMaster}. The master signs a head for the entry and asks all
 * nodes to attest that they have the same entry. The entry is certified once a quorum of the key
 * ring has signed (protocol, <i>Evidence against a lying node</i>). The master does this only for
 * appends with {@code w=certified} and for requested receipts.
 *
 * <p>On the node's thread only.
 */
final class Certification {
  /**
   * Maximum number of entries that are certified at the same time for appends; other entries wait.
   * A signature takes about 0.6 ms of the node's thread, which delays other appends.
   */
  static final int MAX_FOR_APPENDS = 8;

  /** Maximum number of tokens whose receipts are certified at the same time, one entry each. */
  private static final int MAX_FOR_RECEIPTS = 8;

  /** Maximum number of certificates kept in memory. */
  private static final int MAX_CERTIFICATES = 1024;

  /**
   * Maximum number of rounds. A client that gives up its appends leaves their rounds until the next
   * heartbeat.
   */
  private static final int MAX_ROUNDS = 3 * MAX_FOR_APPENDS + MAX_FOR_RECEIPTS;

  /**
   * A secondary gets no further request while it owes more signatures than this for rounds that
   * have ended. A quorum does not wait for the slowest secondary, so requests would otherwise pile
   * up on its link, ahead of entries and heartbeats.
   */
  private static final int MAX_LATE_SIGNATURES = 2;

  /** The signatures for one entry so far. */
  private static final class Round {
    private final Signed<LogHead> head;
    private final long epoch;
    private final Map<String, Signed<Attestation>> attested = new TreeMap<>();

    /**
     * @param epoch the epoch in which the entry was first written
     */
    private Round(Signed<LogHead> head, long epoch) {
      this.head = head;
      this.epoch = epoch;
    }

    /**
     * Returns whether an attestation is for this entry. An honest node's hash would be enough; a
     * lying node may sign the right hash with a wrong epoch.
     */
    private boolean isOf(Attestation attestation) {
      return attestation.epoch() == epoch && attestation.hash().equals(head.statement().hash());
    }
  }

  /** A request that waits for a receipt. */
  private static final class ReceiptRequest {
    private final String token;
    private final Consumer<ReceiptResult> onResult;
    private NodeLoop.@Nullable Timer timeout;

    private ReceiptRequest(String token, Consumer<ReceiptResult> onResult) {
      this.token = token;
      this.onResult = onResult;
    }
  }

  private static final Duration FILE_RETRY = Duration.ofMillis(50);

  private final MasterContext context;
  private final Mastership mastership;
  private final Replicators replicators;
  private final CommitTracker<?> tracker;
  private final Runnable scheduleEvaluation;
  private final Attestor localAttestor;
  private final Map<Long, Round> rounds = new TreeMap<>();

  /** The requests that wait for a receipt, by sequence, in the order in which they arrived. */
  private final Map<Long, List<ReceiptRequest>> requests = new LinkedHashMap<>();

  private final Map<Long, List<Signed<Attestation>>> certificates =
      new LinkedHashMap<>() {
        @Override
        protected boolean removeEldestEntry(Map.Entry<Long, List<Signed<Attestation>>> eldest) {
          return size() > MAX_CERTIFICATES;
        }
      };
  private NodeLoop.@Nullable Timer fileTimer;
  private int waitingRequests;
  private long number;

  /**
   * The sequence of each token's round for a receipt. The token's next round waits for the end of
   * this round, also if its request has timed out, so that requests cannot outrun the secondaries.
   * Other tokens do not wait: a round never ends if the secondaries have trimmed its entry.
   */
  private final Map<String, Long> roundOfToken = new HashMap<>();

  /**
   * For each secondary: the sequences that it has yet to sign, and the heartbeat round of the
   * request.
   */
  private final Map<String, Map<Long, Long>> unanswered = new HashMap<>();

  private long announcedSequence;

  /**
   * @param tracker is notified of each certified sequence
   * @param scheduleEvaluation schedules the answers to appends for the end of this turn
   */
  Certification(
      MasterContext context,
      Mastership mastership,
      Replicators replicators,
      CommitTracker<?> tracker,
      Runnable scheduleEvaluation) {
    this.context = context;
    this.mastership = mastership;
    this.replicators = replicators;
    this.tracker = tracker;
    this.scheduleEvaluation = scheduleEvaluation;
    this.localAttestor =
        new Attestor(
            context.localLog(),
            context.history().kept(),
            context.keys().signer(),
            context.equivocationDetector(),
            this::onAttestation);
  }

  /**
   * Starts to certify the entries that appends and receipts wait for, and tells the tracker which
   * ones are certified. Called whenever the master looks for appends whose write concern is met.
   */
  void certifyAwaitedEntries() {
    if (context.keys().signer() == null) {
      return;
    }
    localAttestor.signPending();
    for (long sequence : tracker.uncertified(MAX_FOR_APPENDS)) {
      if (certificates.containsKey(sequence)) {
        tracker.certified(sequence);
        // Once this append is answered, another one can take its place among the awaited entries.
        scheduleEvaluation.run();
      } else {
        start(sequence);
      }
    }
    roundOfToken.values().removeIf(sequence -> !rounds.containsKey(sequence));
    for (long sequence : List.copyOf(requests.keySet())) { // start can answer requests
      for (ReceiptRequest request : requests.getOrDefault(sequence, List.of())) {
        if (roundOfToken.size() < MAX_FOR_RECEIPTS
            && roundOfToken.putIfAbsent(request.token, sequence) == null) {
          start(sequence);
          break;
        }
      }
    }
  }

  /** Satisfies a retry without queuing if the master already has the entry's certificate. */
  void onDuplicate(long sequence) {
    if (certificates.containsKey(sequence)) {
      tracker.certified(sequence);
    }
  }

  /** Counts an attestation. {@code MasterNode} has verified the signatures of received ones. */
  void onAttestation(Signed<Attestation> attestation) {
    KeyRing ring = context.keys().ring();
    Attestation statement = attestation.statement();
    Round round = rounds.get(statement.sequence());
    if (ring == null || (round != null && !round.isOf(statement))) {
      return;
    }
    unansweredBy(statement.node()).remove(statement.sequence());
    if (round == null) {
      requestSignatures();
      return;
    }
    round.attested.put(statement.node(), attestation);
    if (round.attested.size() >= ring.quorum()) {
      complete(statement.sequence(), round);
    }
  }

  private void complete(long sequence, Round round) {
    List<Signed<Attestation>> signatures = List.copyOf(round.attested.values());
    answerAll(sequence, buildReceipt(sequence, signatures));
    rounds.remove(sequence);
    certificates.put(sequence, signatures);
    scheduleEvaluation.run();
  }

  /**
   * Answers with the receipt of an entry once enough nodes have signed.
   *
   * @param patience how long to wait for the signatures
   * @return stops waiting; may be closed on any thread
   */
  Cancellable requestReceipt(
      long sequence, String token, Duration patience, Consumer<ReceiptResult> onResult) {
    ReceiptResult refusal = refusal(sequence);
    if (refusal != null) {
      onResult.accept(refusal);
      return () -> {};
    }
    List<Signed<Attestation>> signatures = certificates.get(sequence);
    if (signatures != null) {
      onResult.accept(buildReceipt(sequence, signatures));
      return () -> {};
    }
    ReceiptRequest request = new ReceiptRequest(token, onResult);
    waitingRequests++;
    request.timeout = context.loop().schedule(patience, () -> timedOut(sequence, request));
    requests.computeIfAbsent(sequence, _ -> new ArrayList<>()).add(request);
    scheduleEvaluation.run();
    return () -> context.loop().execute(() -> remove(sequence, request));
  }

  /** Stops waiting for a receipt. Returns false if the request was answered. */
  private boolean remove(long sequence, ReceiptRequest request) {
    List<ReceiptRequest> same = requests.get(sequence);
    if (same == null || !same.remove(request)) {
      return false;
    }
    if (same.isEmpty()) {
      requests.remove(sequence);
      scheduleEvaluation.run(); // starts the next receipt
    }
    close(request);
    return true;
  }

  private @Nullable ReceiptResult refusal(long sequence) {
    String missing = context.keys().missing();
    LocalLog localLog = context.localLog();
    if (missing != null) {
      return new ReceiptResult.NoEvidence(missing);
    } else if (sequence < localLog.log().firstSequence()
        && !context.history().kept().isExpected()) {
      return new ReceiptResult.Trimmed(localLog.log().firstSequence());
    } else if (sequence > localLog.lastSequence()) {
      return new ReceiptResult.NotFound(localLog.lastSequence());
    } else if (sequence > localLog.committedSequence()) {
      return new ReceiptResult.NotCommitted(localLog.committedSequence());
    }
    return waitingRequests >= ReceiptResult.MAX_WAITING
        ? new ReceiptResult.Overloaded(ReceiptResult.MAX_WAITING)
        : null;
  }

  /** Signs a head for an entry and asks all nodes to attest it, unless this was done before. */
  private void start(long sequence) {
    NodeSigner signer = context.keys().signer();
    if (rounds.containsKey(sequence) || rounds.size() >= MAX_ROUNDS || signer == null) {
      return;
    }
    long epoch = context.localLog().log().epochAt(sequence);
    if (epoch != 0) {
      start(signHead(signer, sequence, context.localLog().hashAt(sequence)), epoch);
      return;
    }
    try {
      Message kept = context.history().kept().localMessage(sequence).orElse(null);
      if (kept == null) {
        refuse(sequence, new ReceiptResult.Trimmed(context.localLog().log().firstSequence()));
      } else {
        start(signHead(signer, sequence, kept.entry().hash()), kept.entry().epoch());
      }
    } catch (KeptFileException e) {
      if (!context.kept().transfer().canFetchFiles()) {
        refuse(sequence, new ReceiptResult.Unreadable(e));
      } else if (fileTimer == null) {
        fileTimer = context.loop().schedule(FILE_RETRY, this::retryWithFile);
      }
    }
  }

  /** The failed read has moved its kept file to the front of the files to fetch. */
  private void retryWithFile() {
    fileTimer = null;
    if (!requests.isEmpty()) {
      scheduleEvaluation.run();
    }
  }

  private void start(Signed<LogHead> head, long epoch) {
    rounds.put(head.statement().sequence(), new Round(head, epoch));
    requestSignatures();
    localAttestor.signWhenCommitted(head.statement());
  }

  private void refuse(long sequence, ReceiptResult why) {
    if (requests.containsKey(sequence)) {
      answerAll(sequence, why);
      scheduleEvaluation.run(); // starts the next receipt
    }
  }

  /**
   * Asks each secondary that keeps up for its missing signatures, unless a request is unanswered.
   */
  private void requestSignatures() {
    for (SecondaryReplicator replicator : replicators) {
      Map<Long, Long> requested = unansweredBy(replicator.node());
      long late = requested.keySet().stream().filter(one -> !rounds.containsKey(one)).count();
      if (!replicator.isStreaming() || late > MAX_LATE_SIGNATURES) {
        continue;
      }
      rounds.forEach(
          (sequence, round) -> {
            if (!round.attested.containsKey(replicator.node())
                && requested.putIfAbsent(sequence, context.heartbeatRound()) == null) {
              replicator.session().send(new CertifyRequest(mastership, round.head));
            }
          });
    }
  }

  private Map<Long, Long> unansweredBy(String node) {
    return unanswered.computeIfAbsent(node, _ -> new HashMap<>());
  }

  /** Signs the next head of this epoch. Each head gets a number of its own. */
  private Signed<LogHead> signHead(NodeSigner signer, long sequence, Hash hash) {
    LogHead head =
        new LogHead(
            signer.node(), mastership.clusterId(), mastership.epoch(), ++number, sequence, hash);
    Signed<LogHead> signed = signer.sign(head);
    context.equivocationDetector().onOwnHead(signed);
    return signed;
  }

  private ReceiptResult buildReceipt(long sequence, List<Signed<Attestation>> signatures) {
    KeyRing ring = Objects.requireNonNull(context.keys().ring());
    var log = context.localLog().log();
    var kept = context.history().kept();
    return new ReceiptResult.Given(
        () -> {
          Optional<Hash> previous = log.hashAt(sequence - 1);
          Optional<Entry> entry = log.entryAt(sequence);
          return previous
              .flatMap(hash -> entry.map(one -> new Message(hash, one)))
              .or(() -> kept.localMessage(sequence))
              .map(
                  one ->
                      Receipt.of(
                          mastership.clusterId(), one.entry(), one.hashBefore(), ring, signatures));
        });
  }

  private void timedOut(long sequence, ReceiptRequest request) {
    KeyRing ring = context.keys().ring();
    if (ring == null || !remove(sequence, request)) {
      return;
    }
    Round round = rounds.get(sequence);
    if (round == null) {
      request.onResult.accept(new ReceiptResult.Overloaded(waitingRequests));
      return;
    }
    List<String> missing =
        ring.nodes().stream().filter(node -> !round.attested.containsKey(node)).toList();
    request.onResult.accept(
        new ReceiptResult.NoQuorum(ring.quorum(), round.attested.size(), missing));
  }

  private void answerAll(long sequence, ReceiptResult result) {
    List<ReceiptRequest> answered = requests.remove(sequence);
    if (answered != null) {
      answered.forEach(
          request -> {
            close(request);
            request.onResult.accept(result);
          });
    }
  }

  private void close(ReceiptRequest request) {
    waitingRequests--;
    if (request.timeout != null) {
      request.timeout.cancel();
    }
  }

  /**
   * Called at every heartbeat. Sends a signed head of the committed sequence, and asks the nodes
   * again that have not signed yet.
   */
  void tick() {
    NodeSigner signer = context.keys().signer();
    if (signer == null) {
      return;
    }
    long committed = context.localLog().committedSequence();
    if (committed > announcedSequence) {
      announcedSequence = committed;
      Heads heads =
          new Heads(List.of(signHead(signer, committed, context.localLog().hashAt(committed))));
      replicators.stream()
          .filter(SecondaryReplicator::isStreaming)
          .forEach(replicator -> replicator.session().send(heads));
    }
    List<Long> awaitedByAppends = tracker.uncertified(MAX_FOR_APPENDS);
    boolean removed =
        rounds
            .keySet()
            .removeIf(
                sequence ->
                    !requests.containsKey(sequence) && !awaitedByAppends.contains(sequence));
    removed |= roundOfToken.entrySet().removeIf(round -> !awaits(round.getKey(), round.getValue()));
    if (removed) {
      scheduleEvaluation.run();
    }
    unanswered.keySet().retainAll(replicators.stream().map(SecondaryReplicator::node).toList());
    for (SecondaryReplicator replicator : replicators) {
      // If the secondary has acknowledged the heartbeat before a request, its link has no backlog.
      unansweredBy(replicator.node())
          .values()
          .removeIf(sent -> sent <= replicator.storeAcks().round());
    }
    requestSignatures();
    for (Round round : List.copyOf(rounds.values())) {
      if (!round.attested.containsKey(signer.node())) {
        localAttestor.signWhenCommitted(round.head.statement());
      }
    }
  }

  private boolean awaits(String token, long sequence) {
    return requests.getOrDefault(sequence, List.of()).stream()
        .anyMatch(request -> request.token.equals(token));
  }

  /**
   * Called when the master loses its role. The clients have to ask the next master for their
   * receipts.
   */
  void failPending() {
    List.copyOf(requests.keySet()).forEach(sequence -> answerAll(sequence, new NotMaster(null)));
    rounds.clear();
  }
}
