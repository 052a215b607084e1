package io.replog.node.deduplication;

import io.replog.core.Deduplicator.Earlier;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.node.api.Node;
import io.replog.node.master.PhaseMachine;
import io.replog.node.master.Takeover;
import io.replog.node.membership.MasterContext;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/** Gives the simulator access to the summaries of a master, and to the windows that it loads. */
public final class WindowProbe {
  private final PhaseMachine phases;
  private final MasterContext context;
  private final FrameSummaries summaries;
  private final NavigableMap<Long, SummaryChunk> chunks;

  @SuppressWarnings("unchecked")
  public WindowProbe(Node master) {
    this.phases = (PhaseMachine) field(master, "phases");
    this.context = (MasterContext) field(phases, "context");
    this.summaries = (FrameSummaries) field(phases, "summaries");
    this.chunks = (NavigableMap<Long, SummaryChunk>) field(summaries, "chunks");
  }

  /** Returns the epoch of a takeover that has adopted its log; 0 at all other times. */
  public long adoptedEpoch() {
    return phases.phaseOrNull() instanceof Takeover takeover
            && field(takeover, "step").getClass().getSimpleName().equals("Reconciling")
        ? context.state().logEpoch()
        : 0;
  }

  public long summarizedEntries() {
    return chunks.values().stream().mapToLong(chunk -> chunk.last() - chunk.first() + 1).sum();
  }

  public boolean hasSummaryOutsideLog() {
    return !chunks.isEmpty()
        && (chunks.firstKey() < context.localLog().log().firstSequence()
            || chunks.lastEntry().getValue().last() > context.localLog().lastSequence());
  }

  /** Returns the epoch of each recent key's entry, by its sequence. */
  public Map<Long, Long> epochsOfRecentKeys() {
    Map<Long, Long> epochs = new TreeMap<>();
    for (KeyChunk chunk : ((KeyTable) field(phases.recentKeys(), "table")).chunks()) {
      for (int slot = 0; slot < chunk.size(); slot++) {
        epochs.putIfAbsent(chunk.sequence(slot), chunk.epoch());
      }
    }
    return epochs;
  }

  /** Loads a window as a takeover does, and describes all its state. */
  public List<String> windowFromSummaries() {
    return describeWindow(summaries);
  }

  public List<String> windowFromLog() {
    return describeWindow(new FrameSummaries(context));
  }

  private List<String> describeWindow(FrameSummaries source) {
    var unused = new RecentKeys(context.loop(), context.localLog().epochClocks(), Duration.ZERO, 0);
    var window = new DeduplicationWindow(context.config(), context.localLog(), unused);
    while (!window.isLoaded()) {
      window.loadPart(source);
    }
    Object index = window.deduplicator();
    List<String> lines = new ArrayList<>();
    lines.add(describe(window, "newestSeal"));
    lines.add("first:" + describe(field(window, "fromFirstEntry"), "epoch", "timestamp", "millis"));
    lines.add("last:" + describe(field(index, "elapsed"), "epoch", "timestamp", "millis"));
    lines.add(describe(index, "newestSequence", "newestMillis", "logBytes", "committed"));
    for (Object remembered : (Collection<?>) field(index, "order")) {
      lines.add(
          describe(remembered, "identity", "millis", "logBytes")
              + describeAppend((Earlier) field(remembered, "append")));
    }
    return lines;
  }

  /** The two sources have different hashes of the messages, so this tries them. */
  private String describeAppend(Earlier append) {
    Frame frame = context.localLog().log().frameAt(append.firstSequence()).orElseThrow();
    String key = frame.first().key();
    List<byte[]> messages = frame.entries().stream().map(Entry::payload).toList();
    List<byte[]> others = new ArrayList<>(messages);
    others.set(0, new byte[messages.getFirst().length + 1]);
    return describe(append, "firstSequence", "lastSequence", "epoch")
        + (" hasItsMessages=" + append.hasMessages(key, messages))
        + (" hasOthers=" + append.hasMessages(key, others));
  }

  private static String describe(Object owner, String... names) {
    StringBuilder text = new StringBuilder();
    for (String name : names) {
      text.append(' ').append(name).append('=').append(field(owner, name));
    }
    return text.toString();
  }

  private static Object field(Object owner, String name) {
    try {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field.get(owner);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.getMessage(), e);
    }
  }
}
