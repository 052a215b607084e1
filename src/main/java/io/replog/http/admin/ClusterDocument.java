package io.replog.http.admin;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.micronaut.jackson.core.tree.JsonNodeTreeCodec;
import io.micronaut.json.tree.JsonNode;
import io.micronaut.serde.annotation.Serdeable;
import io.replog.archive.Archive;
import io.replog.config.NodeSettings.Appends;
import io.replog.config.Release;
import io.replog.core.Condition;
import io.replog.core.Configuration;
import io.replog.core.NodeRole;
import io.replog.core.NodeStatus;
import io.replog.core.ReplicationState;
import io.replog.core.SlewedClock;
import io.replog.core.WriteConcern;
import io.replog.evidence.Equivocation;
import io.replog.http.problem.Json;
import io.replog.node.api.ClusterView;
import io.replog.node.api.ClusterView.ReadOnlyReason;
import io.replog.node.api.CompactionApi;
import io.replog.node.api.KeptForecast;
import io.replog.node.api.LossForecast;
import io.replog.node.api.Node;
import io.replog.node.api.Stalls;
import io.replog.node.api.StorageApi;
import io.replog.node.api.StreamApi;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonParser;
import tools.jackson.core.ObjectReadContext;

/**
 * The JSON of {@code GET /cluster} and {@code GET /cluster/events}. Fields without a value are left
 * out.
 */
@Serdeable.Serializable
@JsonInclude(JsonInclude.Include.NON_NULL)
record ClusterDocument(
    @Nullable UUID clusterId,
    String node,
    String version,
    NodeRole role,
    Mode mode,
    @Nullable ReadOnlyReason modeReason,
    @Nullable String modeDetail,
    long epoch,
    long firstSequence,
    long lastSequence,
    long committedSequence,
    ClusterView.@Nullable Active active,
    ClusterView.@Nullable Quorum quorum,
    Configurations configuration,
    ClusterView.Deduplication deduplication,
    Defaults appendDefaults,
    @Nullable List<Secondary> nodes,
    @Nullable List<ClusterView.Master> masters,
    List<ClusterView.Link> links,
    ClusterView.@Nullable Discovery discovery,
    @Nullable List<JsonNode> evidence,
    @Nullable List<AtRisk> atRisk,
    @Nullable ArchiveState archive,
    @Nullable Streams streams,
    @Nullable Compaction compaction,
    @Nullable ExpiringCertificate expiringCertificate,
    @Nullable List<LimitMetrics.Near> nearLimits,
    List<Condition> conditions,
    @Nullable Long clockOffsetMs,
    @Nullable List<ClusterView.Dropped> droppedSecondaries,
    @Nullable Long delayMs,
    @Nullable Long startDelayMs,
    @Nullable List<String> missingRoles,
    List<ClusterProblem> problems,
    Storage storage) {

  /**
   * The JSON of {@code GET /cluster/at-risk}.
   *
   * @param without the nodes that are assumed to be lost
   * @param answered maximum number of lost entries that the master has confirmed to clients
   */
  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.ALWAYS)
  record AtRisk(
      List<String> without,
      List<Range> lost,
      long answered,
      boolean readOnly,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable ArchiveState archive,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Map<String, Long> missingFiles) {
    static AtRisk of(
        LossForecast.Loss loss, @Nullable KeptForecast kept, @Nullable ArchiveState archive) {
      List<Range> lost = new ArrayList<>();
      long answered = loss.confirmed();
      KeptForecast.Range inFiles = kept == null ? null : kept.lostWith(loss);
      if (inFiles != null) {
        lost.add(new Range(inFiles.first(), inFiles.last()));
        answered += inFiles.last() - inFiles.first() + 1;
      }
      if (loss.firstLost() > 0) {
        lost.add(new Range(loss.firstLost(), loss.lastLost()));
      }
      var missing = kept == null || kept.missingFiles().isEmpty() ? null : kept.missingFiles();
      return new AtRisk(loss.without(), lost, answered, loss.readOnly(), archive, missing);
    }
  }

  @Serdeable.Serializable
  record Range(long from, long to) {}

  /** See {@link Archive.Status}. */
  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record ArchiveState(
      String url,
      @Nullable Long firstSequence,
      @Nullable Long archivedSequence,
      @Nullable Long lagMs,
      @Nullable String lastError,
      @Nullable List<Range> gaps) {
    private static final int MAX_GAPS = 100;

    static @Nullable ArchiveState of(Node node) {
      Archive.Status status = Archive.Status.of(node.archive(), node.archiveNote());
      if (status == null) {
        return null;
      }
      List<Range> gaps =
          status.gaps().stream()
              .limit(MAX_GAPS)
              .map(gap -> new Range(gap.first(), gap.last()))
              .toList();
      return new ArchiveState(
          status.url(),
          status.firstSequence(),
          status.archivedSequence(),
          status.lagMs(),
          status.lastError(),
          gaps.isEmpty() ? null : gaps);
    }
  }

  /** See {@link CompactionApi.Status}. */
  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Compaction(
      @Nullable String state,
      long boundary,
      @Nullable Long liveBytes,
      @Nullable Long deadBytes,
      @Nullable String heldBy,
      int missingFiles,
      int lostFiles,
      @Nullable Long erasedBefore,
      @Nullable String erasureWaitsFor,
      @Nullable Backfill backfill,
      @Nullable String refusedStep) {
    static @Nullable Compaction of(CompactionApi.@Nullable Status status) {
      if (status == null) {
        return null;
      }
      CompactionApi.Progress led = status.progress();
      return new Compaction(
          led == null ? null : led.state().name().toLowerCase(Locale.ROOT),
          status.boundary(),
          led == null ? null : led.liveBytes(),
          led == null ? null : led.deadBytes(),
          led == null ? null : led.heldBy(),
          status.missing().size(),
          status.lost().size(),
          led == null || led.erasure().sequence() == 0 ? null : led.erasure().erasedBefore(),
          led == null ? null : led.erasure().waitsFor(),
          Backfill.of(status.backfill()),
          led == null ? null : led.refusals().last());
    }
  }

  /** See {@link CompactionApi.Backfill}. */
  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Backfill(long bytes, boolean hasSource, @Nullable String awaitedBy) {
    static @Nullable Backfill of(CompactionApi.@Nullable Backfill own) {
      return own == null ? null : new Backfill(own.bytes(), own.hasSource(), own.awaitedBy());
    }
  }

  /** See {@link StorageApi.Usage}. */
  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Storage(
      long logBytes,
      long keptBytes,
      @Nullable Long otherBytes,
      @Nullable Long freeBytes,
      @Nullable Long reserveBytes,
      @Nullable Long evictionBytes,
      @Nullable Oldest oldest,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<LeftBehind> leftBehind) {
    static Storage of(StorageApi.Usage usage, StreamApi.@Nullable Disk own) {
      StorageApi.Oldest led = usage.oldest();
      return new Storage(
          usage.logBytes(),
          usage.keptBytes(),
          usage.otherBytes() == 0 ? null : usage.otherBytes(),
          usage.freeBytes(),
          own == null ? null : own.reserveBytes(),
          usage.evictionBytes() == 0 ? null : usage.evictionBytes(),
          led == null
              ? null
              : new Oldest(
                  led.sequence(), led.reason().name(), led.heldBy(), led.remedy(), led.stuck()),
          usage.leftBehind().stream()
              .map(one -> new LeftBehind(one.node(), one.bytesToCopy()))
              .toList());
    }
  }

  @Serdeable.Serializable
  record Oldest(long sequence, String reason, String heldBy, String remedy, boolean stuck) {}

  @Serdeable.Serializable
  record LeftBehind(String node, long bytesToCopy) {}

  /** The table of named streams. Left out while it is empty. */
  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Streams(
      long count,
      long memoryBytes,
      long producerBytes,
      long memoryLimitBytes,
      @Nullable Hold retentionHeldBy,
      @JsonInclude(JsonInclude.Include.NON_EMPTY) List<LowDisk> lowDisks) {
    static @Nullable Streams of(StreamApi.Stats stats) {
      StreamApi.Hold hold = stats.hold();
      return stats.streams() == 0
          ? null
          : new Streams(
              stats.streams(),
              stats.memoryBytes(),
              stats.producerBytes(),
              stats.memoryLimitBytes(),
              hold == null ? null : new Hold(hold.stream(), hold.sequence()),
              stats.disks().stream()
                  .filter(StreamApi.Disk::isLow)
                  .map(disk -> new LowDisk(disk.node(), disk.freeBytes(), disk.reserveBytes()))
                  .toList());
    }
  }

  @Serdeable.Serializable
  record Hold(String stream, long sequence) {}

  @Serdeable.Serializable
  record LowDisk(String node, long freeBytes, long reserveBytes) {}

  /** This node's certificate or its authority, in the last tenth of its validity. */
  @Serdeable.Serializable
  record ExpiringCertificate(String subject, String notAfter) {}

  enum Mode {
    READ_WRITE,
    READ_ONLY
  }

  /** The committed configuration, and the proposed one, null if there is none. */
  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.ALWAYS)
  record Configurations(long version, List<Seat> seats, @Nullable Proposed proposed) {}

  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.ALWAYS)
  record Proposed(long version, List<Seat> seats) {}

  /**
   * @param store null while the seat is vacant
   */
  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.ALWAYS)
  record Seat(String node, @Nullable UUID store) {}

  /**
   * The write concern of an append that names none.
   *
   * @param w a number, or the name of a write concern
   */
  @Serdeable.Serializable
  record Defaults(JsonNode w, boolean j) {
    private static Defaults of(Appends defaults) {
      WriteConcern w = defaults.writeConcern();
      return new Defaults(
          JsonNode.from(w instanceof WriteConcern.Copies copies ? copies.count() : w.toString()),
          defaults.journal());
    }
  }

  @Serdeable.Serializable
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Secondary(
      String node,
      NodeRole role,
      String url,
      NodeStatus status,
      boolean voting,
      ReplicationState state,
      long lastSequence,
      long lag,
      @Nullable Long lastContactMs) {}

  /**
   * Converts a view of the cluster.
   *
   * @param missingRoles the roles that the client lacks
   */
  static ClusterDocument of(
      ClusterView view,
      Appends defaults,
      Node node,
      CertificateExpiry expiry,
      LimitMetrics limits,
      List<String> oldPeers,
      boolean areFaultsEnabled,
      List<String> missingRoles) {
    List<Equivocation> evidence = node.evidence();
    long clockOffset = node.clockOffsetMillis();
    List<ClusterView.Dropped> dropped = node.droppedSecondaries();
    List<ClusterView.Master> masters =
        view.masters().stream().filter(master -> !isGone(master, view)).toList();
    long delayMs = node.faults().delay().toMillis();
    long startDelayMs = node.initialFaults().delay().toMillis();
    StreamApi.Stats stats = node.streams().stats();
    StreamApi.Disk disk =
        stats.disks().stream().filter(one -> one.node().equals(node.id())).findAny().orElse(null);
    CompactionApi.Status compaction = node.compaction();
    var facts =
        new ProblemRules.Facts(
            view,
            masters,
            node.stalls(),
            Storage.of(node.storage(), disk),
            Streams.of(stats),
            Compaction.of(compaction),
            compaction == null ? null : compaction.obstacle(),
            ArchiveState.of(node),
            expiry.expiring(),
            limits.near(),
            oldPeers,
            new InjectedFaults(areFaultsEnabled, node.faults(), node.initialFaults()));
    return new ClusterDocument(
        view.clusterId(),
        view.node(),
        Release.version(),
        view.role(),
        view.readWrite() ? Mode.READ_WRITE : Mode.READ_ONLY,
        view.readOnlyReason(),
        view.readOnlyDetail(),
        view.epoch(),
        node.wholeLog().isCompacted() ? node.wholeLog().firstKeptSequence() : view.firstSequence(),
        view.lastSequence(),
        view.committedSequence(),
        view.active(),
        view.quorum(),
        configurations(view),
        view.deduplication(),
        Defaults.of(defaults),
        view.role() == NodeRole.SECONDARY ? null : secondaries(view),
        masters.isEmpty() ? null : masters,
        node.links(),
        view.discovery(),
        evidence == null ? null : evidence.stream().map(ClusterDocument::json).toList(),
        atRisk(view.lossForecast(), facts.stalls()),
        facts.archive(),
        facts.streams(),
        facts.compaction(),
        facts.certificate(),
        facts.nearLimits(),
        view.conditions(),
        Math.abs(clockOffset) > SlewedClock.TOLERANCE_MILLIS ? clockOffset : null,
        dropped.isEmpty() ? null : dropped,
        delayMs == 0 ? null : delayMs,
        startDelayMs == 0 ? null : startDelayMs,
        missingRoles.isEmpty() ? null : missingRoles,
        ProblemRules.find(facts),
        facts.storage());
  }

  /**
   * Returns whether a master is silent, and Kubernetes has no pod for it. That concerns only this
   * document: the node may still run, so TTLs and erasures go on waiting for it.
   */
  private static boolean isGone(ClusterView.Master master, ClusterView view) {
    ClusterView.Discovery discovery = view.discovery();
    return master.status() != NodeStatus.HEALTHY
        && discovery != null
        && discovery.status() == ClusterView.Reachable.UP
        && discovery.machines().containsKey(view.node())
        && !discovery.machines().containsKey(master.node());
  }

  private static @Nullable List<AtRisk> atRisk(@Nullable LossForecast forecast, Stalls stalls) {
    return forecast == null
        ? null
        : forecast.consideredNodes().stream()
            .map(node -> AtRisk.of(forecast.ifLost(Set.of(node), stalls), forecast.kept(), null))
            .toList();
  }

  /** Returns a proof in the format of {@link Equivocation}, so that clients can verify it. */
  private static JsonNode json(Equivocation proof) {
    try (JsonParser json = Json.factory().createParser(ObjectReadContext.empty(), proof.toJson())) {
      json.nextToken();
      return JsonNodeTreeCodec.getInstance().readTree(json);
    } catch (IOException e) {
      throw new UncheckedIOException("reading from memory failed", e);
    }
  }

  /** Converts the secondaries that a master knows. */
  static List<Secondary> secondaries(ClusterView view) {
    return view.nodes().stream()
        .map(
            node ->
                new Secondary(
                    node.node(),
                    NodeRole.SECONDARY,
                    node.url(),
                    node.status(),
                    node.voting(),
                    node.state(),
                    node.lastSequence(),
                    node.lag(),
                    node.lastContactMs()))
        .toList();
  }

  private static Configurations configurations(ClusterView view) {
    Configuration committed = view.membership().committed();
    Configuration proposed = view.membership().proposed();
    return new Configurations(
        committed.version(),
        seats(committed),
        proposed == null ? null : new Proposed(proposed.version(), seats(proposed)));
  }

  private static List<Seat> seats(Configuration configuration) {
    return configuration.seats().stream().map(seat -> new Seat(seat.node(), seat.store())).toList();
  }
}
