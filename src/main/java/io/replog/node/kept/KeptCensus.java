package io.replog.node.kept;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.NodeRole;
import io.replog.node.local.LocalHistory;
import io.replog.node.local.LocalLog;
import io.replog.node.local.NodeLoop;
import io.replog.replication.PeerMessage.KeptChunk;
import io.replog.replication.PeerMessage.KeptMessage;
import io.replog.replication.PeerMessage.KeptRequest;
import io.replog.storage.kept.CatalogRebuild;
import io.replog.storage.kept.CatalogRebuild.Range;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks the other nodes which kept files they have, because they delete those that a rebuilt catalog
 * omits. The question is a request for the file {@link #NAME}. Secondaries relay between the master
 * and the standbys. On the node's thread only.
 *
 * <pre>
 * chunk  u32 length and the node's id, u32 number of all its files, and for some of them:
 *        the name, u64 first sequence, u64 last sequence
 * </pre>
 */
public final class KeptCensus {
  static final Hash NAME = HashChain.ofContent("the list of kept files".getBytes(UTF_8));

  private static final Logger LOG = LoggerFactory.getLogger(KeptCensus.class);
  private static final int FILES_PER_CHUNK = 1000;
  private static final int FILE_BYTES = Hash.BYTES + 2 * Long.BYTES;
  private static final Duration PATIENCE = Duration.ofSeconds(3);

  /** For so long, the late answer of a node with many files counts for a repeated question. */
  private static final Duration FRESH = Duration.ofMinutes(1);

  private record Question(
      Set<String> nodes, Consumer<Map<String, List<Range>>> onAnswers, NodeLoop.Timer timer) {}

  private final LocalLog localLog;
  private final LocalHistory history;
  private final NodeLoop loop;
  private final boolean relays;
  private final Collection<KeptPeer> peers;
  private final BackgroundJob job;
  private final Map<String, Set<Range>> parts = new HashMap<>();
  private final Map<String, List<Range>> answers = new TreeMap<>();
  private @Nullable Question question;
  private long askedNanos;

  KeptCensus(
      LocalLog localLog,
      LocalHistory history,
      NodeLoop loop,
      NodeRole role,
      Collection<KeptPeer> peers) {
    this.localLog = localLog;
    this.history = history;
    this.loop = loop;
    this.relays = role == NodeRole.SECONDARY;
    this.peers = peers;
    this.job = new BackgroundJob(loop);
    this.askedNanos = loop.nanoTime() - FRESH.toNanos();
  }

  public boolean isRunning() {
    return question != null;
  }

  /** Calls back with the files of each node that has answered, once these have or time is up. */
  public void ask(Set<String> nodes, Consumer<Map<String, List<Range>>> onAnswers) {
    if (loop.nanoTime() - askedNanos >= FRESH.toNanos()) {
      forget();
      askedNanos = loop.nanoTime();
    }
    question = new Question(nodes, onAnswers, loop.schedule(PATIENCE, this::finish));
    peers.forEach(peer -> peer.link().accept(new KeptRequest(NAME, 0, false)));
    if (nodes.isEmpty()) {
      finish();
    }
  }

  void onRequest(String asker, KeptRequest request, Consumer<KeptMessage> link) {
    relay(asker, request);
    if (!job.isRunning()) {
      job.run(
          () -> CatalogRebuild.ranges(history.kept().directory()),
          files -> send(files, link),
          why -> LOG.warn("cannot list the kept files why={}", why));
    }
  }

  void onChunk(String sender, KeptChunk chunk) {
    if (relays) {
      relay(sender, chunk);
    } else if (chunk.bytes().hasRemaining()) {
      ByteBuffer in = chunk.bytes().duplicate();
      byte[] id = new byte[in.getInt()];
      in.get(id);
      String node = new String(id, UTF_8);
      int count = in.getInt();
      Set<Range> files = parts.computeIfAbsent(node, _ -> new LinkedHashSet<>());
      while (in.hasRemaining()) {
        files.add(new Range(Hash.read(in), in.getLong(), in.getLong()));
      }
      if (files.size() >= count) {
        answers.put(node, List.copyOf(files));
        parts.remove(node);
      }
      if (question != null && answers.keySet().containsAll(question.nodes())) {
        finish();
      }
    }
  }

  private void relay(String sender, KeptMessage message) {
    for (KeptPeer peer : peers) {
      if (relays && !peer.node().equals(sender)) {
        peer.link().accept(message);
      }
    }
  }

  private void send(List<Range> files, Consumer<KeptMessage> link) {
    byte[] id = localLog.state().node().getBytes(UTF_8);
    for (int at = 0; at == 0 || at < files.size(); at += FILES_PER_CHUNK) {
      List<Range> some = files.subList(at, Math.min(files.size(), at + FILES_PER_CHUNK));
      var out = ByteBuffer.allocate(2 * Integer.BYTES + id.length + some.size() * FILE_BYTES);
      out.putInt(id.length).put(id).putInt(files.size());
      for (Range file : some) {
        file.name().write(out);
        out.putLong(file.first()).putLong(file.last());
      }
      link.accept(new KeptChunk(NAME, 0, out.capacity(), out.flip()));
    }
  }

  private void finish() {
    Question asked = requireNonNull(question);
    question = null;
    asked.timer().cancel();
    Map<String, List<Range>> known = new TreeMap<>(answers);
    if (known.keySet().containsAll(asked.nodes())) {
      forget();
    }
    asked.onAnswers().accept(known);
  }

  private void forget() {
    parts.clear();
    answers.clear();
  }
}
