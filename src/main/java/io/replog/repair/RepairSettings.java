package io.replog.repair;

import io.replog.config.NodeSettings;
import io.replog.config.Property;
import io.replog.config.Settings;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/**
 * When a node checks which part of its log.
 *
 * @param scannedBytes how much of the log's end a start reads, if it may skip the rest
 * @param skipped the pause before the first round, and its rate if the start has skipped segments
 * @param rounds the pace of all further rounds
 * @param timeout how long a repair asks the other nodes
 */
public record RepairSettings(long scannedBytes, Pace skipped, Pace rounds, Duration timeout) {
  private static final long SCANNED_BYTES = 64 << 20;
  private static final Pace AFTER_START = new Pace(Duration.ofSeconds(10), 16 << 20);

  /** The pause before a check, and its rate. With the rate 0, there is no check. */
  public record Pace(Duration pause, long bytesPerSecond) {}

  /** A rate that the operator has set also applies to the first round. A long pause does not. */
  public static RepairSettings of(Settings all, NodeSettings.Storage storage) {
    Pace rounds = new Pace(storage.scrubPause(), storage.scrubBytesPerSecond());
    Pace skipped =
        new Pace(
            Collections.min(List.of(rounds.pause(), AFTER_START.pause())),
            (isSet(all, "replog.scrub.rate") ? rounds : AFTER_START).bytesPerSecond());
    return new RepairSettings(SCANNED_BYTES, skipped, rounds, storage.repairTimeout());
  }

  private static boolean isSet(Settings all, String name) {
    return Property.all().stream().anyMatch(one -> one.name().equals(name) && all.isSet(one));
  }
}
