package io.replog.cli.archive;

import io.replog.archive.ArchivedCluster;
import io.replog.archive.ArchivedLog;
import io.replog.archive.Restore;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.config.SettingType;
import io.replog.config.Spelling;
import io.replog.core.Hash;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that choose the entries to restore or verify. */
final class RangeOptions {
  private static final SettingType<Instant> TIME = new SettingType<>(Spelling.TIME, Spelling::time);
  private static final SettingType<Hash> HASH =
      new SettingType<>(
          "64 hexadecimal digits",
          text ->
              Optional.of(text)
                  .filter(digits -> digits.matches("\\p{XDigit}{64}"))
                  .map(Hash::parse));

  @Option(
      names = "--to-sequence",
      paramLabel = "N",
      description =
          "End with this entry, or before its batch if that goes on. Default: the last entry.")
  private @Nullable Long toSequence;

  @Option(
      names = "--to-time",
      paramLabel = "TIME",
      description = "End before the first entry after this time: " + Spelling.TIME + ".")
  private @Nullable String toTime;

  @Option(
      names = "--from",
      paramLabel = "N",
      description = "Begin with the batch of this entry. Default: the first entry.")
  private @Nullable Long from;

  @Option(
      names = "--newest",
      paramLabel = "SIZE",
      description = "Take only the newest entries, about this much, such as 5GiB.")
  private @Nullable String newest;

  @Option(
      names = "--era",
      paramLabel = "N",
      description = "The era; each restore or recovery begins one. Default: the newest.")
  private @Nullable Long era;

  @Option(
      names = "--expect-hash",
      paramLabel = "HASH",
      description = "Fail unless the last entry has this hash.")
  private @Nullable String expectedHash;

  Restore select(ArchivedCluster cluster, ReplogCommand command) {
    if (toSequence != null && toTime != null) {
      throw command.usageError("give either --to-sequence or --to-time, not both");
    }
    if (from != null && newest != null) {
      throw command.usageError("give either --from or --newest, not both");
    }
    ArchivedLog log = cluster.log(era);
    long last = last(log);
    return new Restore(
        log,
        first(log, last),
        last,
        expectedHash == null ? null : HASH.require("--expect-hash", expectedHash));
  }

  private long last(ArchivedLog log) {
    long last = log.last();
    if (last == 0) {
      throw new CommandFailedException("the archive has no entry yet");
    }
    if (toTime == null) {
      return toSequence == null ? last : within("--to-sequence", toSequence, log.first(), last);
    }
    Instant time = TIME.require("--to-time", toTime);
    long later = log.firstSince(time.toEpochMilli() + 1, last);
    if (later == log.first()) {
      throw new CommandFailedException("the archive has no entry of " + time + " or earlier");
    }
    return later - 1;
  }

  private long first(ArchivedLog log, long last) {
    if (newest != null) {
      return log.startKeeping(
          SettingType.size("1MiB", "1024TiB").require("--newest", newest), last);
    }
    return from == null ? log.first() : within("--from", from, log.first(), last);
  }

  private static long within(String option, long sequence, long first, long last) {
    if (sequence < first || sequence > last) {
      throw new CommandFailedException(
          "%s is %d; it must be an archived entry, from %d to %d"
              .formatted(option, sequence, first, last));
    }
    return sequence;
  }
}
