package io.replog.sim.compaction;

import io.replog.archive.ArchiveException;
import io.replog.core.Entry;
import io.replog.core.stream.StreamEntry;
import io.replog.history.WholeLog;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.KeptLog;
import io.replog.storage.kept.ServedCatalog;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;

/**
 * Lets a quick, a slow and a very slow {@link MessageFollower} read beside a run, and checks M1:
 * each gets every message in order, and 410 only if a message that it has not seen is gone.
 */
public final class FollowerInvariants {
  private static final int[] PERIODS = {1, 7, 31};

  /**
   * A node remembers the ranges without a message after the last entry that it had at its start.
   * Without compaction, it has only that memory of trimmed entries.
   */
  private record Start(long last, long generation) {}

  private final ForgettingChecks checks;
  private final boolean hasArchive;
  private final NavigableSet<Long> messages = new TreeSet<>();
  private final Map<SimNode, Start> starts = new HashMap<>();
  private final List<MessageFollower> followers =
      List.of(new MessageFollower(1), new MessageFollower(1), new MessageFollower(1));
  private final long[] seen = new long[PERIODS.length];

  /** The ends of the files that an active master has lacked, and so may have given up unread. */
  private final Set<Long> lackedEnds = new HashSet<>();

  private long committed;
  private long rawBefore;
  private long rounds;

  /** The start of the first catalog. An erasure moves the start of later ones back. */
  private long compactedFrom = Long.MAX_VALUE;

  public FollowerInvariants(ForgettingChecks checks, boolean hasArchive) {
    this.checks = checks;
    this.hasArchive = hasArchive;
  }

  public void started(SimNode node) {
    starts.put(node, new Start(node.node().log().lastSequence(), node.node().log().generation()));
  }

  public void onCommitted(Entry entry) {
    committed = entry.sequence();
    if (StreamEntry.KEY.equals(entry.key())) {
      rawBefore = entry.sequence() + StreamEntry.frameLength(entry.payload());
    } else if (entry.sequence() >= rawBefore) {
      messages.add(entry.sequence());
    }
  }

  public void afterTurnOfLeader(SimNode master) {
    KeptLog kept = master.node().kept();
    ServedCatalog catalog = kept.published();
    if (catalog != null) {
      catalog.files().stream()
          .filter(file -> file.messages() > 0 && !kept.directory().has(file.name()))
          .forEach(file -> lackedEnds.add(file.last()));
    }
  }

  /** Gives a page to each follower whose turn it is. It changes nothing in the run. */
  public void read(SimNode node) {
    // a read from a secondary or through the node's archive would take part in the run
    boolean isLocal = node.up() && node.node().wholeLog().remoteReaders() == null;
    boolean isCurrent =
        node.up() && committed > 0 && node.node().streams().appliedSequence() == committed;
    if (!(isLocal || (hasArchive && isCurrent)) || node.committed() > committed) {
      return;
    }
    rounds++;
    checkCatalog(node);
    node.read(
        () -> {
          try {
            WholeLog whole = isLocal ? node.node().wholeLog() : checks.wholeLog(node.directory());
            for (int i = 0; i < PERIODS.length; i++) {
              if (rounds % PERIODS[i] == 0 && followers.get(i).next() <= node.committed() + 1) {
                readPage(i, node, whole);
              }
            }
          } catch (KeptFileException | ArchiveException unavailable) {
            // the follower gets 503, and asks another node in its next turn
          }
        });
  }

  private void checkCatalog(SimNode node) {
    ServedCatalog catalog = node.node().kept().published();
    if (catalog == null) {
      return;
    }
    compactedFrom =
        compactedFrom == Long.MAX_VALUE
            ? catalog.start()
            : Math.max(compactedFrom, catalog.start());
    Long hidden = messages.higher(catalog.lastGivenUpMessage().sequence());
    if (hidden != null && hidden < catalog.messagesFrom().sequence()) {
      throw new Violation("M1", node.id() + " takes the given-up message " + hidden + " for raw");
    }
  }

  /** Returns whether no step has looked at a trimmed entry, so that it may have been a message. */
  private boolean hasNoRecordOf(long sequence, SimNode node) {
    ServedCatalog catalog = node.node().kept().published();
    long last = catalog == null ? 0 : catalog.lastGivenUpMessage().sequence();
    return sequence < compactedFrom || (sequence <= last && lackedEnds.contains(last));
  }

  private void readPage(int number, SimNode node, WholeLog whole) {
    MessageFollower follower = followers.get(number);
    long next = follower.next();
    int limit = 1 + (int) (rounds % 40);
    List<Long> expected =
        messages.tailSet(seen[number], false).stream()
            .takeWhile(sequence -> sequence <= node.committed())
            .limit(limit)
            .toList();
    List<Entry> page = follower.readPage(node, whole, limit);
    if (page == null) {
      long first = whole.messages().start().sequence();
      Start start = starts.get(node);
      boolean cannotTell =
          next < first
              && hasNoRecordOf(next, node)
              && (next <= start.last() || node.node().log().generation() != start.generation());
      // a message is gone once a catalog gives it up, although this node has yet to trim its
      // segment
      ServedCatalog catalog = node.node().kept().published();
      long goneBefore = Math.max(first, catalog == null ? 0 : catalog.messagesFrom().sequence());
      if (!cannotTell && (expected.isEmpty() || expected.getFirst() >= goneBefore)) {
        throw new Violation(
            "M1",
            "%s answers 410 at %d, but has all messages after %d, and begins with %d"
                .formatted(node.id(), next, seen[number], first));
      }
      follower.restartAt(first);
      seen[number] = first - 1;
    } else if (!page.stream().map(Entry::sequence).toList().equals(expected)) {
      throw new Violation(
          "M1", "%s lists %s at %d, not %s".formatted(node.id(), page, next, expected));
    } else if (!page.isEmpty()) {
      seen[number] = page.getLast().sequence();
    }
  }
}
