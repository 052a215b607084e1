package io.replog.node.claim;

import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.node.api.Node;
import io.replog.node.claim.PoolView.Listing;
import io.replog.node.claim.PoolView.Name;
import io.replog.node.claim.PoolView.Unclaimed;
import io.replog.node.local.NodeLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Lists the pools, and the readers that are behind without a pool. A new master learns of a pool
 * only from a claim, so the stored positions are all that it has of a pool whose workers are dead.
 * Requests that arrive during a search share the next one. On the node's thread only.
 */
final class Listings {
  /** The limit keeps a listing quick in a cluster with many streams. */
  private static final int MAX_SEARCHED = 5000;

  private static final int MAX_READERS = 100;

  private final Node node;
  private final NodeLoop loop;
  private final Executor scanner;
  private final Pools pools;
  private final List<Consumer<PoolView.Outcome>> waiting = new ArrayList<>();
  private boolean isSearching;

  Listings(Node node, NodeLoop loop, Executor scanner, Pools pools) {
    this.node = node;
    this.loop = loop;
    this.scanner = scanner;
    this.pools = pools;
  }

  void list(Consumer<PoolView.Outcome> onOutcome) {
    waiting.add(onOutcome);
    searchNext();
  }

  private void searchNext() {
    if (isSearching || waiting.isEmpty()) {
      return;
    }
    isSearching = true;
    var served = List.copyOf(waiting);
    waiting.clear();
    List<PoolView.Totals> totals = pools.totals();
    List<Name> known = pools.claimedOrForgotten();
    Cutoff now = new Cutoff(loop.currentTimeMillis(), "");
    StreamTable.Snapshot table = node.streams().snapshot();
    var found = CompletableFuture.supplyAsync(() -> search(table, known, now), scanner);
    var _ =
        found.whenComplete(
            (_, _) ->
                loop.execute(
                    () -> {
                      isSearching = false;
                      // a search reads only memory, so a failure stops the node
                      Listing listing = new Listing(totals, found.join());
                      served.forEach(onOutcome -> onOutcome.accept(listing));
                      searchNext();
                    }));
  }

  private static List<Unclaimed> search(StreamTable.Snapshot table, List<Name> known, Cutoff now) {
    return unclaimed(
        table.streams("", "").limit(MAX_SEARCHED),
        known,
        (reader, row) -> isBehind(reader, row) && now.judge(reader, row) != Cutoff.Work.DEFERRED);
  }

  /** Counts for each reader the streams that pass a test, and belong to none of the known pools. */
  static List<Unclaimed> unclaimed(
      Stream<StreamRow> rows, List<Name> known, BiPredicate<String, StreamRow> counts) {
    Map<String, Unclaimed> byReader = new TreeMap<>();
    rows.forEach(
        row -> {
          for (StreamRow.Reader reader : row.readers()) {
            String name = reader.name();
            if (counts.test(name, row)
                && known.stream().noneMatch(pool -> pool.has(name, row.name()))) {
              byReader.merge(name, new Unclaimed(name, folderOf(row.name()), 1), Listings::sum);
            }
          }
        });
    return byReader.values().stream().limit(MAX_READERS).toList();
  }

  private static boolean isBehind(String reader, StreamRow row) {
    return row.end().n() > Math.max(row.position(reader).n(), row.floor().n());
  }

  private static Unclaimed sum(Unclaimed one, Unclaimed other) {
    String common = one.prefix();
    while (!other.prefix().startsWith(common)) {
      common = folderOf(common.substring(0, common.length() - 1));
    }
    return new Unclaimed(one.reader(), common, one.streams() + other.streams());
  }

  /** A name may have {@code *}, a prefix not. */
  private static String folderOf(String name) {
    int star = name.indexOf('*');
    return name.substring(0, name.lastIndexOf('/', star < 0 ? name.length() : star) + 1);
  }
}
