package io.replog.node.kept;

import io.replog.core.Hash;
import io.replog.node.local.NodeConfig;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.KeptChunk;
import io.replog.replication.PeerMessage.KeptMessage;
import io.replog.replication.PeerMessage.KeptRequest;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Asks the secondaries for single chunks of the kept files that this master lacks: for its own
 * readers, and for a secondary that fills its disk. On the node's thread only.
 */
final class ChunkSearch {
  /** A further search fails at once. Each reader has one, and each secondary up to 16. */
  private static final int MAX_SEARCHES = 128;

  private final class Search {
    private final KeptRequest request;
    private final ArrayDeque<KeptPeer> unasked;
    private final Duration patience;
    private final BiConsumer<String, KeptChunk> onFound;
    private final Consumer<Set<String>> onNotFound;
    private final Set<String> awaited = new HashSet<>();
    private final Set<String> lacking = new HashSet<>();
    private NodeLoop.@Nullable Timer timer;

    Search(
        KeptRequest request,
        List<KeptPeer> sources,
        Duration patience,
        BiConsumer<String, KeptChunk> onFound,
        Consumer<Set<String>> onNotFound) {
      this.request = request;
      this.unasked = new ArrayDeque<>(sources);
      this.patience = patience;
      this.onFound = onFound;
      this.onNotFound = onNotFound;
    }

    /** An earlier source's late answer still counts. */
    void askNext() {
      cancelTimer();
      KeptPeer source = unasked.pollFirst();
      if (source != null) {
        awaited.add(source.node());
        timer = loop.schedule(patience, this::askNext);
        source.link().accept(request);
      } else if (awaited.isEmpty()) {
        giveUp();
      } else {
        timer = loop.schedule(config.replication().requestTimeout().minus(patience), this::giveUp);
      }
    }

    void onChunk(String node, KeptChunk chunk) {
      if (!chunk.name().equals(request.name())
          || chunk.position() != request.position()
          || !awaited.remove(node)) {
        return;
      }
      if (chunk.bytes().hasRemaining()) {
        cancelTimer();
        searches.remove(this);
        onFound.accept(node, chunk);
      } else {
        lacking.add(node);
        askNext();
      }
    }

    private void giveUp() {
      searches.remove(this);
      onNotFound.accept(lacking);
    }

    private void cancelTimer() {
      if (timer != null) {
        timer.cancel();
      }
    }
  }

  private final NodeConfig config;
  private final NodeLoop loop;
  private final FileSources sources;
  private final List<Search> searches = new ArrayList<>();

  ChunkSearch(NodeConfig config, NodeLoop loop, FileSources sources) {
    this.config = config;
    this.loop = loop;
    this.sources = sources;
  }

  /**
   * Asks one secondary after the other, and calls back once.
   *
   * @param patience how long a secondary may take before the next one is asked too
   * @param onNotFound receives the secondaries that have answered that they lack the file
   */
  void find(
      Hash name,
      long position,
      Set<String> without,
      Duration patience,
      BiConsumer<String, KeptChunk> onFound,
      Consumer<Set<String>> onNotFound) {
    if (searches.size() == MAX_SEARCHES) {
      onNotFound.accept(Set.of());
      return;
    }
    var search =
        new Search(
            new KeptRequest(name, position, false),
            sources.inOrderFor(name, 0).stream()
                .filter(peer -> !without.contains(peer.node()))
                .toList(),
            patience,
            onFound,
            onNotFound);
    searches.add(search);
    search.askNext();
  }

  void onChunk(String node, KeptChunk chunk) {
    List.copyOf(searches).forEach(search -> search.onChunk(node, chunk));
  }

  /**
   * Answers a secondary with another secondary's chunk. The secondary needs its chunks in order, so
   * the search asks one source at a time.
   */
  void relay(String asker, KeptRequest request, Consumer<KeptMessage> link) {
    find(
        request.name(),
        request.position(),
        Set.of(asker),
        config.replication().requestTimeout(),
        (_, chunk) -> link.accept(chunk),
        _ ->
            link.accept(
                new KeptChunk(request.name(), request.position(), 0, ByteBuffer.allocate(0))));
  }

  /** Asks some secondaries to check their copies of a file, which has arrived damaged. */
  void suspect(Predicate<String> nodes, Hash name) {
    sources.inOrderFor(name, 0).stream()
        .filter(peer -> nodes.test(peer.node()))
        .forEach(peer -> peer.link().accept(new KeptRequest(name, 0, true)));
  }
}
