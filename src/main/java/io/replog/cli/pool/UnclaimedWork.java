package io.replog.cli.pool;

import io.replog.cli.stream.Readers;
import io.replog.client.ClientException;
import io.replog.client.ListedStream;
import io.replog.client.Pool;
import io.replog.client.ReplogClient;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The lines of {@code replog status} about readers that are behind, and belong to no known pool. A
 * new master learns of a pool only from a claim, so the stored positions are all that it has of a
 * pool whose workers are dead.
 */
final class UnclaimedWork {
  /** The limit keeps the status quick in a cluster with many streams. */
  private static final int MAX_SEARCHED = 5000;

  private static final int MAX_READERS = 5;

  private final List<Pool> known;
  private final Map<String, Backlog> byReader = new TreeMap<>();
  private int searched;

  /** The streams in which a reader is behind, and the folder that has them all. */
  private record Backlog(long streams, String prefix) {
    Backlog plus(Backlog other) {
      String common = prefix;
      while (!other.prefix.startsWith(common)) {
        common = folderOf(common.substring(0, common.length() - 1));
      }
      return new Backlog(streams + other.streams, common);
    }
  }

  private UnclaimedWork(List<Pool> known) {
    this.known = known;
  }

  static void print(ReplogClient client, List<Pool> known, PrintWriter out) throws ClientException {
    UnclaimedWork work = new UnclaimedWork(known);
    client.findStream(
        "",
        listed -> {
          work.add(listed.stream());
          return ++work.searched == MAX_SEARCHED;
        });
    work.print(out);
  }

  private void add(ListedStream stream) {
    for (ListedStream.Reader reader : stream.readers()) {
      if (reader.lag() > 0 && !hasPool(reader.name(), stream.name())) {
        String folder = folderOf(PoolSubcommand.prefixFor(stream.name()));
        byReader.merge(reader.name(), new Backlog(1, folder), Backlog::plus);
      }
    }
  }

  private boolean hasPool(String reader, String stream) {
    return known.stream()
        .anyMatch(pool -> pool.reader().equals(reader) && stream.startsWith(pool.prefix()));
  }

  private void print(PrintWriter out) {
    for (var one : byReader.entrySet().stream().limit(MAX_READERS).toList()) {
      Backlog backlog = one.getValue();
      out.printf(
          "Work may wait: %s has at least %s behind, and no worker has claimed at this master%n",
          PoolText.oneLine(one.getKey()), PoolText.count(backlog.streams(), "stream"));
      out.println("  see: " + Readers.command("pool show", one.getKey(), backlog.prefix()));
    }
    if (byReader.size() > MAX_READERS) {
      out.printf(
          "Work may wait for %s; see: replog stream list%n",
          PoolText.count(byReader.size() - MAX_READERS, "more reader"));
    }
  }

  private static String folderOf(String name) {
    return name.substring(0, name.lastIndexOf('/') + 1);
  }
}
