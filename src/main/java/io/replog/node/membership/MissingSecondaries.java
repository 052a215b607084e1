package io.replog.node.membership;

import io.replog.cluster.ClusterRecord;
import io.replog.cluster.ClusterRecords.Answer;
import io.replog.cluster.Member;
import io.replog.cluster.Workload;
import io.replog.core.Configuration;
import io.replog.core.Membership;
import io.replog.core.NodeStatus;
import io.replog.core.Seat;
import io.replog.node.replicator.PeerSession;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Tells an operator which secondaries a master lacks, and how to bring them back. A master with an
 * empty disk knows no configuration until a secondary answers, so it takes the seats from the
 * cluster record. No decision relies on them.
 *
 * <p>On the node's thread only.
 */
public final class MissingSecondaries {
  private static final Duration READ_INTERVAL = Duration.ofSeconds(2);

  private final MasterContext context;
  private @Nullable List<String> recordedSeats;
  private long readAtNanos;
  private boolean isReading;

  MissingSecondaries(MasterContext context, long nowNanos) {
    this.context = context;
    this.readAtNanos = nowNanos;
  }

  /** Called at every heartbeat of a master that has a source of members. */
  void tick() {
    long now = context.loop().nanoTime();
    if (!isReading
        && now - readAtNanos >= READ_INTERVAL.toNanos()
        && context.active() == null
        && context.newestMembership().newest().version() == 0) {
      isReading = true;
      readAtNanos = now;
      context.records().read(answer -> context.loop().execute(() -> onRead(answer)));
    }
  }

  private void onRead(Answer answer) {
    isReading = false;
    if (answer instanceof Answer.Is(ClusterRecord record)) {
      recordedSeats = record.seats();
    }
  }

  /**
   * Says why a candidate has no quorum.
   *
   * @param answers whether the secondary with this store answers
   */
  public String forCandidate(Membership membership, Predicate<UUID> answers) {
    List<String> missing =
        seats(membership)
            .filter(seat -> seat.store() != null && !answers.test(seat.store()))
            .map(Seat::node)
            .distinct()
            .toList();
    boolean knowsSeats = membership.newest().version() > 0 || recordedSeats != null;
    if (missing.isEmpty()) {
      missing = silentOthers(membership);
    }
    if (!missing.isEmpty()) {
      return "no majority of the voting secondaries answers; start these with the data that they"
          + " had: "
          + withRemedy(missing);
    }
    Workload workload = context.desired().workload();
    if (!knowsSeats && workload != null && workload.members().isEmpty()) {
      return "no secondary runs; scale %s to the number of replicas that it had"
          .formatted(workload.name());
    }
    return "no secondary that answers has a vote, so only the master that led last can lead; start"
        + " it with its data, or run 'replog recover' on the newest copy of the log";
  }

  /** Names the secondaries that an earlier installation has left, null if none is missing. */
  public @Nullable String ofEarlierInstallation() {
    List<String> missing = silentOthers(Membership.FOUNDING);
    return missing.isEmpty() ? null : "these do not: " + withRemedy(missing);
  }

  /** Names the seats that an active master does not hear, null if it hears all. */
  public @Nullable String forActiveMaster() {
    List<String> missing =
        seats(context.state().membership())
            .map(Seat::node)
            .filter(node -> !is(node, session -> session.status() != NodeStatus.UNHEALTHY))
            .distinct()
            .toList();
    return missing.isEmpty() ? null : "these secondaries do not answer: " + withRemedy(missing);
  }

  /**
   * Tells an operator how many voters a quorum lacks, and the way out if they are lost. Returns
   * null if it lacks none, or if not even all voters would be enough.
   *
   * @param answers whether the secondary with this store answers
   */
  public static @Nullable String wayOut(
      Membership membership, ToIntFunction<Configuration> quorum, Predicate<UUID> answers) {
    long lacking = 0;
    for (Configuration configuration : membership.inForce()) {
      List<UUID> voters =
          configuration.seats().stream().map(Seat::store).filter(Objects::nonNull).toList();
      int needed = quorum.applyAsInt(configuration);
      if (voters.size() < needed) {
        return null;
      }
      lacking = Math.max(lacking, needed - voters.stream().filter(answers).count());
    }
    return lacking == 0
        ? null
        : "at least %d of the missing voters must return with %s data, or else run 'replog recover' on the newest copy of the log"
            .formatted(lacking, lacking == 1 ? "its" : "their");
  }

  /** Returns the silent secondaries that may know a newer configuration than this one. */
  private List<String> silentOthers(Membership membership) {
    List<String> recorded =
        membership.newest().version() == 0 && recordedSeats != null ? recordedSeats : List.of();
    Stream<String> desired =
        context.desired().isConfigured()
            ? context.desired().members().stream().map(Member::id)
            : context.secondaries().all().stream().map(PeerSession::node);
    return Stream.concat(recorded.stream(), desired)
        .filter(node -> !is(node, PeerSession::hasReported))
        .distinct()
        .toList();
  }

  private boolean is(String node, Predicate<PeerSession> condition) {
    return context.secondaries().byNode(node).filter(condition).isPresent();
  }

  private String withRemedy(List<String> nodes) {
    String names = String.join(", ", nodes);
    Optional<String> certificateProblem =
        context.secondaries().all().stream()
            .filter(session -> !session.isIdentified() || nodes.contains(session.node()))
            .filter(session -> session.certificateProblem() != null)
            .map(session -> "; for " + session.node() + ", " + session.certificateProblem())
            .findFirst();
    if (certificateProblem.isPresent()) {
      return names + certificateProblem.get();
    }
    Workload workload = context.desired().workload();
    if (workload == null) {
      return names;
    }
    int needed = workload.replicasFor(nodes);
    int replicas = workload.members().size();
    return needed > replicas
        ? "%s; scale %s from %d to %d replicas".formatted(names, workload.name(), replicas, needed)
        : "%s; %s has enough replicas for them (%d), so check their pods and claims"
            .formatted(names, workload.name(), replicas);
  }

  private static Stream<Seat> seats(Membership membership) {
    return membership.inForce().stream().flatMap(configuration -> configuration.seats().stream());
  }
}
