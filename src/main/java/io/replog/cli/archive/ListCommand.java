package io.replog.cli.archive;

import io.replog.archive.ArchivedCluster;
import io.replog.archive.ArchivedEra;
import io.replog.archive.Gap;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.JsonText;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.ReplogCommand;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** {@code replog archive list}. */
@Command(
    name = "list",
    mixinStandardHelpOptions = true,
    sortOptions = false,
    description = "Shows the clusters and their eras, with entries, times and gaps.",
    footer = {
      "",
      "A later era shares the older entries with the era that it continues. An era has one"
          + " of these states:",
      "- current: a restore takes this era by default.",
      "- replaced: a later era has taken its place. That era has all entries of this era,"
          + " or it began after this era's last append. If a replaced era is damaged, restore,"
          + " verify and prune only warn, unless the restore needs the damaged entries.",
      "- competing: several eras took appends side by side, or a clock was wrong. Choose"
          + " one with --era.",
      "- unreadable: the object 'origin', which says where the era begins, is missing or"
          + " damaged. Put that object back.",
      "",
      "The line 'lacks' counts the kept files that the archive has lost. With --output"
          + " json, the document has the facts of the text report.",
      "",
      "A drill that has run without REPLOG_ARCHIVE_READ_ONLY=true has added an era, for"
          + " which erasures in the real cluster wait. Stop the drill's nodes, and delete all"
          + " objects below CLUSTER/ERA/ in the archive. CLUSTER is the cluster id, and ERA is the"
          + " number of the drill's era, padded with zeros to 20 digits."
    })
final class ListCommand extends ReplogCommand {
  @Mixin private final SourceOptions source = new SourceOptions();

  @Option(
      names = "--output",
      paramLabel = "text|json",
      description = "text (default); json: one JSON document.")
  private OutputFormat output = OutputFormat.text;

  @Override
  public Integer call() {
    PrintWriter out = escapingOut();
    List<Object> clusters = new ArrayList<>();
    for (Map.Entry<UUID, ArchivedCluster> cluster : source.openAll().entrySet()) {
      List<ArchivedEra> current = cluster.getValue().current();
      List<Row> rows = cluster.getValue().eras().stream().map(era -> Row.of(era, current)).toList();
      if (output == OutputFormat.text) {
        out.println("Cluster " + cluster.getKey());
        rows.forEach(row -> row.print(out));
      }
      clusters.add(
          Map.of(
              "clusterId",
              cluster.getKey().toString(),
              "eras",
              rows.stream().map(Row::json).toList()));
    }
    if (output == OutputFormat.json) {
      out.println(JsonText.of(Map.of("clusters", clusters)));
    }
    return ExitCodes.DONE;
  }

  /** An era and what was fetched about it. A time is null if its entry cannot be read. */
  private record Row(
      ArchivedEra era,
      String state,
      @Nullable Instant firstTime,
      @Nullable Instant lastTime,
      List<Gap> gaps,
      List<Gap> lostFiles) {

    static Row of(ArchivedEra era, List<ArchivedEra> current) {
      if (!era.isReadable()) {
        return new Row(era, "unreadable", null, null, List.of(), List.of());
      }
      String state =
          !current.contains(era) ? "replaced" : current.size() > 1 ? "competing" : "current";
      List<Gap> gaps = era.gaps();
      return new Row(
          era,
          state,
          timeOf(era, era.log().first(), gaps),
          timeOf(era, era.last(), gaps),
          gaps,
          era.lostFiles());
    }

    private static @Nullable Instant timeOf(ArchivedEra era, long sequence, List<Gap> gaps) {
      boolean isListed =
          era.log().first() <= era.last()
              && gaps.stream().noneMatch(gap -> gap.first() <= sequence && sequence <= gap.last());
      return isListed ? era.timeOf(sequence).orElse(null) : null;
    }

    void print(PrintWriter out) {
      out.printf("  era %d: %s%n", era.number(), state);
      if (era.isReadable()) {
        out.printf(
            "    began    %s%s%n",
            era.created(),
            era.parent() == null
                ? ""
                : ", after entry %d of era %d".formatted(era.ownFirst() - 1, era.parent()));
        if (era.log().first() > era.last()) {
          out.printf("    entries  none; the next is %d%n", era.last() + 1);
        } else {
          out.printf("    entries  %d to %d%n", era.log().first(), era.last());
          out.printf(
              "    times    %s to %s%n",
              Objects.toString(firstTime, "unknown"), Objects.toString(lastTime, "unknown"));
        }
        out.printf("    gaps     %s%n", gaps.isEmpty() ? "none" : RangeOptions.text(gaps));
        if (!lostFiles.isEmpty()) {
          out.printf("    lacks    %s%n", RangeOptions.textOfFiles(lostFiles));
        }
      }
      era.damage().forEach(what -> out.printf("    damage   %s%n", what));
    }

    Map<String, @Nullable Object> json() {
      Map<String, @Nullable Object> json = new LinkedHashMap<>();
      json.put("era", era.number());
      json.put("state", state);
      if (era.isReadable()) {
        json.put("began", era.created().toString());
        json.put("parent", era.parent());
        json.put("ownFirstSequence", era.ownFirst());
        json.put("firstSequence", era.log().first());
        json.put("lastSequence", era.last());
        json.put("firstTime", firstTime == null ? null : firstTime.toString());
        json.put("lastTime", lastTime == null ? null : lastTime.toString());
        json.put(
            "gaps",
            gaps.stream()
                .map(
                    gap ->
                        Map.of(
                            "first", gap.first(), "last", gap.last(), "accepted", gap.isAccepted()))
                .toList());
        if (!lostFiles.isEmpty()) {
          json.put("lostFiles", lostFiles.size());
        }
      }
      json.put("damage", era.damage());
      return json;
    }
  }
}
