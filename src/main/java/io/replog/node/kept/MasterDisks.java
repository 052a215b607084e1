package io.replog.node.kept;

import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.DiskReport;
import io.replog.storage.kept.KeptDirectory;
import java.io.IOException;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The master-capable nodes that a node knows of, with their last reports on erasure. Standbys have
 * no seat and no link to the active master, so an erasure knows them only from here. The names
 * outlive a restart, and peers pass them on, so they also outlive a disk. On the node's thread
 * only.
 */
final class MasterDisks {
  private static final Logger LOG = LoggerFactory.getLogger(MasterDisks.class);

  /** Nobody announces the end of a standby, so an erasure cannot wait for ever. */
  private static final Duration DEPARTED_AFTER = Duration.ofMinutes(10);

  /** Follows the saved name of a node that erasures list as not checked. */
  private static final String DEPARTED = " departed";

  private record Contact(DiskReport report, long nanos) {}

  private final KeptDirectory directory;
  private final NodeLoop loop;
  private final BackgroundJob job;

  /** The most recently heard node comes last. */
  private final LinkedHashMap<String, Contact> contacts = new LinkedHashMap<>();

  private List<String> saved = List.of();
  private long retryNanos;

  MasterDisks(KeptDirectory directory, NodeLoop loop) {
    this.directory = directory;
    this.loop = loop;
    this.job = new BackgroundJob(loop);
    this.retryNanos = loop.nanoTime();
    try {
      saved = directory.readMasters();
    } catch (IOException e) {
      LOG.warn("cannot read the names of the masters why={}", e.toString());
    }
    for (String line : saved) { // the file may have a name twice
      boolean hasDeparted = line.endsWith(DEPARTED);
      String node = line.substring(0, line.length() - (hasDeparted ? DEPARTED.length() : 0));
      contacts.put(node, withoutReport(node, hasDeparted));
    }
  }

  void heard(String node) {
    Contact known = contacts.get(node);
    heard(known == null ? new DiskReport(node, 0, 0, false, null) : known.report());
  }

  void heard(DiskReport report) {
    contacts.putLast(report.node(), new Contact(report, loop.nanoTime()));
    if (contacts.size() > DiskReport.MAX_MASTERS) {
      contacts.pollFirstEntry();
    }
  }

  /**
   * Adds the nodes that only a peer knows. They count as departed here until they are heard, or
   * every new disk would prolong the wait for them.
   */
  void learn(List<DiskReport> ofPeer) {
    for (DiskReport report : ofPeer) {
      if (!contacts.containsKey(report.node()) && contacts.size() < DiskReport.MAX_MASTERS) {
        contacts.putFirst(report.node(), withoutReport(report.node(), true));
      }
    }
  }

  private Contact withoutReport(String node, boolean hasDeparted) {
    long nanos = loop.nanoTime() - (hasDeparted ? DEPARTED_AFTER.toNanos() : 0);
    return new Contact(new DiskReport(node, 0, 0, false, null), nanos);
  }

  List<DiskReport> reports() {
    return contacts.values().stream()
        .map(
            contact ->
                loop.nanoTime() - contact.nanos() < DEPARTED_AFTER.toNanos()
                    ? contact.report()
                    : contact.report().asDeparted())
        .sorted(Comparator.comparing(DiskReport::node))
        .toList();
  }

  /** Called at every heartbeat after the fence. */
  void save() {
    List<String> names =
        reports().stream()
            .sorted(Comparator.comparing(report -> !report.hasDeparted()))
            .map(report -> report.node() + (report.hasDeparted() ? DEPARTED : ""))
            .toList();
    if (!names.equals(saved) && !job.isRunning() && loop.nanoTime() - retryNanos >= 0) {
      job.run(
          () -> {
            directory.saveMasters(names);
            return names;
          },
          written -> saved = written,
          why -> {
            LOG.warn("cannot save the names of the masters why={}", why);
            retryNanos = loop.nanoTime() + Duration.ofMinutes(1).toNanos();
          });
    }
  }
}
