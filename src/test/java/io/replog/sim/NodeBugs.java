package io.replog.sim;

import io.replog.Records;
import io.replog.core.AppendOutcome;
import io.replog.core.Entry;
import io.replog.core.NodeState;
import io.replog.node.local.NodeConfig;
import io.replog.replication.PeerMessage;
import io.replog.replication.PeerMessage.Replicate;
import io.replog.storage.DataDirectory;
import io.replog.storage.log.SegmentedLog;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;

/** Bugs in recovery, in a node's state, and in the results for clients. */
final class NodeBugs {
  private NodeBugs() {}

  /** A restarted store remembers only the promise with which its log was reconciled. */
  static final class ForgetAPromiseAtRestart implements PlantedPortBug {
    @Override
    public void opened(SimNode node, DataDirectory directory) {
      NodeState state = directory.state();
      directory.saveState(state.withPromise(state.logEpoch(), state.logEpochStore()));
    }
  }

  /** A secondary with an empty disk keeps its store id, and votes. */
  static final class AnAmnesiacVotes implements PlantedPortBug {
    @Override
    public void opened(SimNode node, DataDirectory directory) {
      if (!node.master()) {
        directory.log().truncateAfter(0);
      }
    }
  }

  /**
   * A secondary mistakes damage in the middle of its log for a torn tail: it truncates the log, and
   * votes.
   */
  static final class DamageTakenForTheEnd implements PlantedPortBug {
    @Override
    public void opened(SimNode node, DataDirectory directory) {
      SegmentedLog log = directory.log();
      if (!node.master() && log.lastSequence() > 1) {
        long damaged = log.lastSequence() - node.random().nextLong(log.lastSequence() / 2);
        log.frameAt(damaged).ifPresent(frame -> log.truncateAfter(frame.first().sequence() - 1));
      }
    }
  }

  /** A new master does not read the idempotency keys from its log. */
  static final class LoseTheKeysOnFailover implements PlantedPortBug {
    @Override
    public NodeConfig configured(NodeConfig config, long incarnation) {
      return Records.with(
          config, "appends", Records.with(config.appends(), "deduplicationEntries", 1));
    }
  }

  /** A master trims committed entries that a seat may still lack. */
  static final class TrimWhatASeatLacks implements PlantedPortBug {
    @Override
    public void afterTurn(SimNode node) {
      if (node.activeEpoch() > 0) {
        node.directory().log().trimBefore(node.committed() + 1);
      }
    }
  }

  /** A secondary trims entries that are on its disk, but may not be committed. */
  static final class TrimWhatIsNotCommitted implements PlantedPortBug {
    @Override
    public void afterTurn(SimNode node) {
      if (!node.master()) {
        SegmentedLog log = node.directory().log();
        log.trimBefore(log.lastSequence() + 1);
      }
    }
  }

  /** A started takeover makes a master the incumbent, like a completed one. */
  static final class IncumbencyByLogEpoch implements PlantedPortBug {
    @Override
    public void afterTurn(SimNode node) {
      NodeState state = node.state();
      if (node.master() && state.incumbentEpoch() < state.logEpoch()) {
        node.directory().saveState(state.withIncumbentEpoch(state.logEpoch()));
      }
    }
  }

  /** A secondary returns entries that arrived early, before the missing ones. */
  static final class ShowAGap implements PlantedPortBug {
    private final Map<String, TreeMap<Long, Entry>> early = new HashMap<>();

    @Override
    public void arrived(SimNode node, PeerMessage message) {
      if (message instanceof Replicate replicate) {
        for (Entry entry : MessageBugs.entries(replicate.frames())) {
          early.computeIfAbsent(node.id(), id -> new TreeMap<>()).put(entry.sequence(), entry);
        }
      }
    }

    @Override
    public List<Entry> shown(SimNode node, List<Entry> entries, long upTo) {
      List<Entry> more = new ArrayList<>(entries);
      if (upTo == node.mirror().last()) {
        more.addAll(early.getOrDefault(node.id(), new TreeMap<>()).tailMap(upTo + 2).values());
      }
      return more;
    }
  }

  /**
   * An append waits for acknowledgements only some time after the master sent the entry, and misses
   * earlier ones.
   */
  static final class RegisterTheWaiterAfterTheSend implements PlantedPortBug {
    private static final long MOMENT_NANOS = 1_000_000;

    @Override
    public Consumer<AppendOutcome> interceptOutcome(
        SimCluster cluster, Consumer<AppendOutcome> onResult) {
      long registered = cluster.nowNanos() + MOMENT_NANOS;
      return outcome -> {
        boolean met = outcome instanceof AppendOutcome.Appended;
        if (!met || cluster.nowNanos() >= registered) {
          onResult.accept(outcome);
        }
      };
    }
  }
}
