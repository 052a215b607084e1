package io.replog.repair;

import io.replog.config.NodeSettings;
import io.replog.config.Property;
import io.replog.config.Settings;
import java.time.Duration;

/**
 * When a node checks which part of its log.
 *
 * @param scannedBytes how much of the log's end a start reads, if it may skip the rest
 * @param skipped the pace of the one check of what the start has skipped
 * @param rounds the pace of all further checks
 * @param timeout how long a repair asks the other nodes
 */
public record RepairSettings(long scannedBytes, Pace skipped, Pace rounds, Duration timeout) {
  private static final long SCANNED_BYTES = 64 << 20;
  private static final Pace AFTER_START = new Pace(Duration.ofSeconds(10), 16 << 20);

  /** The pause before a check, and its rate. With the rate 0, there is no check. */
  public record Pace(Duration pause, long bytesPerSecond) {}

  /** A pause or a rate that the operator has set also applies to the check after a start. */
  public static RepairSettings of(Settings all, NodeSettings.Storage storage) {
    Pace rounds = new Pace(storage.scrubPause(), storage.scrubBytesPerSecond());
    Pace skipped =
        new Pace(
            (isSet(all, "replog.scrub.pause") ? rounds : AFTER_START).pause(),
            (isSet(all, "replog.scrub.rate") ? rounds : AFTER_START).bytesPerSecond());
    return new RepairSettings(SCANNED_BYTES, skipped, rounds, storage.repairTimeout());
  }

  private static boolean isSet(Settings all, String name) {
    return Property.all().stream().anyMatch(one -> one.name().equals(name) && all.isSet(one));
  }
}
