package io.replog.cli.archive;

import io.replog.archive.ArchiveException;
import io.replog.archive.ArchivedCatalog;
import io.replog.archive.ArchivedCluster;
import io.replog.archive.ArchivedEra;
import io.replog.archive.ArchivedLog;
import io.replog.archive.Gap;
import io.replog.archive.Restore;
import io.replog.archive.StreamMarkers;
import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ReplogCommand;
import io.replog.config.SettingType;
import io.replog.config.Spelling;
import io.replog.core.Hash;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Collectors;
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

  @Option(
      names = "--skip-lost-files",
      description = "Go on without the kept files of a compacted log that are missing or damaged.")
  private boolean skipsLostFiles;

  /** Whether a command reads the packs whose live entries are in kept files too. */
  enum Packs {
    ALL,
    AFTER_KEPT_FILES
  }

  /** Chooses the entries, and fails if the listing lacks some. Prints warnings. */
  Restore select(ArchivedCluster cluster, Packs packs, ReplogCommand command) {
    if (toSequence != null && toTime != null) {
      throw command.usageError("give either --to-sequence or --to-time, not both");
    }
    if (from != null && newest != null) {
      throw command.usageError("give either --from or --newest, not both");
    }
    Hash hash = expectedHash == null ? null : HASH.require("--expect-hash", expectedHash);
    ArchivedEra chosen = cluster.era(era);
    ArchivedLog log = chosen.log();
    long last = last(cluster, chosen);
    List<Gap> gaps = log.gaps(log.first(), last);
    Consumer<String> onBadFile = onBadFile(command);
    ArchivedCatalog kept = catalogAt(last, chosen);
    long first =
        kept == null
            ? first(log, last, gaps)
            : packs == Packs.ALL
                ? Math.min(first(log, last, gaps), kept.boundary())
                : kept.boundary();
    requireNone(gaps.stream().filter(gap -> gap.last() >= first).toList(), first, last);
    List<String> warnings = new ArrayList<>(cluster.warnings());
    if (!gaps.isEmpty()) {
      warnings.add("the archive lacks %s, so no node can serve them".formatted(text(gaps)));
    }
    if (kept != null) {
      if (kept.givenUpFiles() > 0) {
        warnings.add(kept.givenUpFiles() + " kept files have been given up, with their entries");
      }
      warnings.forEach(warning -> command.escapingErr().println("Warning: " + warning));
      kept.unlisted().forEach(onBadFile);
      command
          .err()
          .printf(
              "The log is compacted: %d kept files have the live entries before %d%s.%n",
              kept.files().size(),
              kept.boundary(),
              packs == Packs.ALL || (from == null && newest == null)
                  ? ""
                  : ", so --from and --newest have no effect");
      return new Restore(log, first, last, hash, onBadFile);
    }
    long needed = StreamMarkers.oldestNeeded(log, last).orElse(first);
    long earliest = gaps.isEmpty() ? log.first() : gaps.getLast().last() + 1;
    if (needed < earliest) {
      warnings.add(
          ("streams may need the entries from %d on, but the archive has them only from %d on."
                  + " Streams that began earlier are lost")
              .formatted(needed, earliest));
    }
    warnings.forEach(warning -> command.escapingErr().println("Warning: " + warning));
    long start = Math.min(first, Math.max(needed, earliest));
    if (start < first) {
      command
          .err()
          .printf("Streams need the entries from %d on, not only from %d.%n", start, first);
    }
    return new Restore(log, start, last, hash, onBadFile);
  }

  private @Nullable ArchivedCatalog catalogAt(long last, ArchivedEra chosen) {
    try {
      return ArchivedCatalog.at(chosen.log(), last).orElse(null);
    } catch (ArchiveException.GivenUp e) {
      if (toTime == null) {
        throw e;
      }
      throw new CommandFailedException(
          "the archive no longer has the log of that time; " + chosen.describeEarliestPoint());
    }
  }

  private Consumer<String> onBadFile(ReplogCommand command) {
    Set<String> printed = new HashSet<>();
    return why -> {
      if (!skipsLostFiles) {
        throw new CommandFailedException(
            why + ". Put the object back, or go on without it with --skip-lost-files");
      }
      if (printed.add(why)) {
        command.escapingErr().println("Warning: " + why);
      }
    };
  }

  static String text(List<Gap> gaps) {
    return gaps.stream()
        .map(gap -> gap + (gap.isAccepted() ? " (accepted)" : ""))
        .collect(Collectors.joining(", "));
  }

  static String textOfFiles(List<Gap> files) {
    return "%d kept files with entries between %d and %d"
        .formatted(files.size(), files.getFirst().first(), files.getLast().last());
  }

  private long last(ArchivedCluster cluster, ArchivedEra chosen) {
    long first = chosen.log().first();
    if (toTime != null) {
      Instant time = TIME.require("--to-time", toTime);
      long last = chosen.lastBy(time);
      if (era == null) {
        cluster.requireCompleteAt(time, chosen, last);
      }
      if (last < first) {
        throw new CommandFailedException(
            "the archive has no entry of %s or earlier; %s"
                .formatted(time, chosen.describeEarliestPoint()));
      }
      return last;
    }
    if (toSequence != null && (toSequence < first || toSequence > chosen.last())) {
      long wanted = toSequence;
      for (ArchivedEra other : cluster.eras().reversed()) {
        if (other.isReadable() && other.log().first() <= wanted && wanted <= other.last()) {
          throw new CommandFailedException(
              "era %d has the entries from %d to %d; entry %d is in another history: give --era %d"
                  .formatted(chosen.number(), first, chosen.last(), wanted, other.number()));
        }
      }
    }
    if (chosen.last() == 0) {
      throw new CommandFailedException("the archive has no entry yet");
    }
    if (toSequence != null && toSequence > 0 && toSequence < first) {
      throw new CommandFailedException(
          "the archive no longer has entry %d; %s"
              .formatted(toSequence, chosen.describeEarliestPoint()));
    }
    return toSequence == null
        ? chosen.last()
        : within("--to-sequence", toSequence, first, chosen.last());
  }

  private long first(ArchivedLog log, long last, List<Gap> gaps) {
    if (newest == null) {
      return from == null ? log.first() : within("--from", from, log.first(), last);
    }
    long bytes = SettingType.size("1MiB", "1024TiB").require("--newest", newest);
    try {
      return log.startKeeping(bytes, last);
    } catch (ArchiveException e) {
      if (gaps.isEmpty()) {
        throw e;
      }
      throw new CommandFailedException(e.getMessage() + "; " + advice(gaps, log.first(), last));
    }
  }

  private static void requireNone(List<Gap> gaps, long first, long last) {
    if (!gaps.isEmpty()) {
      throw new CommandFailedException(advice(gaps, first, last));
    }
  }

  private static String advice(List<Gap> gaps, long first, long last) {
    long before = gaps.getFirst().first() - 1;
    long after = gaps.getLast().last() + 1;
    return "the archive lacks %s. Put their objects back%s%s"
        .formatted(
            text(gaps),
            before < first ? "" : ", or take the part before them with --to-sequence " + before,
            after > last ? "" : ", or take the part after them with --from " + after);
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
