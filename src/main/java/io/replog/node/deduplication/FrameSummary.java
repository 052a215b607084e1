package io.replog.node.deduplication;

import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.stream.CatalogEntry;
import io.replog.core.stream.StreamEntry;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link DeduplicationWindow} needs of one frame. It has no payload, and no name of a
 * stream.
 *
 * @param seal the seal of the erasure that an offer or a keep names; otherwise 0
 * @param keys null if no request can repeat the frame
 */
record FrameSummary(
    long first,
    long last,
    long epoch,
    long timestamp,
    int bytes,
    boolean isClockRecord,
    long seal,
    @Nullable FrameIdentities keys) {
  static FrameSummary of(Frame frame, @Nullable FrameIdentities keys, @Nullable UUID cluster) {
    Entry first = frame.first();
    CatalogEntry entry = CatalogEntry.of(frame, cluster);
    return new FrameSummary(
        first.sequence(),
        frame.last().sequence(),
        first.epoch(),
        first.timestamp(),
        frame.size(),
        StreamEntry.isClockRecord(frame),
        entry == null ? 0 : entry.erasure().requested(),
        keys);
  }
}
