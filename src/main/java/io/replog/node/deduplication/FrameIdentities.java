package io.replog.node.deduplication;

import io.replog.core.Deduplicator;
import io.replog.core.Deduplicator.ChainStart;
import io.replog.core.Deduplicator.Earlier;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.stream.StreamEntry;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The append of one frame, and the identities by which a {@link Deduplicator} finds it. */
record FrameIdentities(Earlier append, List<String> identities) {
  /** Returns null if no request can repeat this frame. */
  static @Nullable FrameIdentities of(Frame frame, boolean byContent) {
    Entry first = frame.first();
    String key = first.key();
    if ((key == null && !byContent) || StreamEntry.isStreamFrame(frame)) {
      return null;
    }
    Hash content = HashChain.ofContent(frame.entries().stream().map(Entry::payload).toList());
    List<String> identities = new ArrayList<>(2);
    if (key != null) {
      identities.add(Deduplicator.identityOf(key));
    }
    if (byContent) {
      identities.add(Deduplicator.identityOf(content));
    }
    return new FrameIdentities(
        new Earlier(first.sequence(), frame.last().sequence(), first.epoch(), content), identities);
  }

  /** Returns the identity of the frame's key; null if only its content identifies it. */
  @Nullable String ofItsKey() {
    return Deduplicator.isOfContent(identities.getFirst()) ? null : identities.getFirst();
  }

  /** Like {@link #of} for deduplication by key alone, but hashes no message. */
  static @Nullable FrameIdentities ofKey(Frame frame, Hash hashBefore) {
    Entry first = frame.first();
    String key = first.key();
    if (key == null || StreamEntry.isStreamFrame(frame)) {
      return null;
    }
    Entry last = frame.last();
    ChainStart start = new ChainStart(hashBefore, first.timestamp());
    return new FrameIdentities(
        new Earlier(first.sequence(), last.sequence(), first.epoch(), last.hash(), start),
        List.of(Deduplicator.identityOf(key)));
  }
}
