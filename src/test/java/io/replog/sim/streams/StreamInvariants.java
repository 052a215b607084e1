package io.replog.sim.streams;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.replog.archive.ArchiveException;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.core.stream.UnreadableStreamException;
import io.replog.history.Reach;
import io.replog.node.api.StreamApi.Lookup;
import io.replog.sim.compaction.ForgettingModel;
import io.replog.sim.compaction.KeptInvariants;
import io.replog.sim.harness.SimNode;
import io.replog.sim.harness.Violation;
import io.replog.sim.streams.StreamModel.Plain;
import io.replog.sim.streams.StreamWrite.Numbered;
import io.replog.storage.kept.KeptFileException;
import io.replog.storage.kept.ServedCatalog;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Compares the tables, the pages and the trims of nodes with the {@link StreamHistory}. */
public final class StreamInvariants {
  /** A page may end after so many appends if the next ones lie in another object. */
  private static final int ARCHIVED_PAGE_APPENDS = 32;

  private final StreamHistory history;

  public StreamInvariants(StreamHistory history) {
    this.history = history;
  }

  /** Checks that a log still has every anchor, and the first append of every live stream. */
  public void checkStart(SimNode node, KeptInvariants kept) {
    long start = node.directory().log().firstSequence();
    history
        .now()
        .streams()
        .forEach(
            (name, stream) -> {
              if (start > history.anchorOf(name)) {
                throw new Violation("S5", node.id() + " has trimmed the anchor of " + name);
              }
              if (!stream.gone()
                  && !stream.created().trimmedWithLog()
                  && start > history.firstOf(name)
                  && !kept.isBeyondLog(history.firstOf(name))) {
                throw new Violation("S6", node.id() + " has trimmed the beginning of " + name);
              }
            });
  }

  /**
   * Checks a row at the moment a node finds it.
   *
   * @param newest for a confirmed read, the last change that was committed before the read began;
   *     otherwise null, and a node that replays a trimmed log may lack the row
   */
  public void checkLookup(SimNode node, String name, Lookup lookup, @Nullable Long newest) {
    long applied = lookup.appliedSequence();
    if (applied > Math.max(node.committed(), node.directory().log().start().before())) {
      throw new Violation("S1", node.id() + " has applied " + applied + ", which is uncommitted");
    }
    if (newest != null && applied < newest) {
      throw new Violation(
          "S3", "%s confirms %s at %d, after %d".formatted(node.id(), name, applied, newest));
    }
    if (lookup.row() != null || newest != null || node.directory().log().firstSequence() == 1) {
      compare(node, name, lookup.row(), applied);
    }
  }

  /**
   * Reads a page as the HTTP API does, and checks it.
   *
   * @param lookup must have a row
   * @return the offset after the page, or null if the node rightly refuses the read
   */
  @Nullable String checkPage(SimNode node, Lookup lookup, String offset, int maxAppends) {
    try {
      return checkAvailablePage(node, lookup, offset, maxAppends);
    } catch (KeptFileException | ArchiveException unavailable) {
      if (lookup.row().tail().first() >= node.node().log().firstSequence()) {
        throw new Violation(
            "S6",
            "%s has %s in its segments: %s"
                .formatted(node.id(), lookup.row().name(), unavailable.getMessage()));
      }
      return null; // KeptInvariants checks who may lack a file
    }
  }

  /** Checks that a node serves a stream from its beginning, whichever kept files it has. */
  void requirePage(SimNode node, Lookup lookup) {
    try {
      if (lookup.row() != null && !lookup.row().gone()) {
        var _ = checkAvailablePage(node, lookup, StreamModel.BEGINNING, 1000);
      }
    } catch (KeptFileException unavailable) {
      throw new Violation("C13", node.id() + " cannot read " + lookup.row().name(), unavailable);
    }
  }

  private @Nullable String checkAvailablePage(
      SimNode node, Lookup lookup, String offset, int maxAppends) {
    StreamRow row = lookup.row();
    Plain stream = history.at(lookup.appliedSequence()).streams().get(row.name());
    int from = stream.indexOf(offset);
    String read = "%s reads %s at %s".formatted(node.id(), row.name(), offset);
    try {
      Links.Page page =
          Links.page(
              row,
              Offset.parse(offset),
              maxAppends,
              Links.PAGE_BYTES,
              node.node().wholeLog().lookup(Reach.LONG_ARCHIVE));
      List<String> found = page.appends().stream().map(b -> new String(b, ISO_8859_1)).toList();
      if (from < 0) {
        throw new Violation("S4", read + ", which belongs to other data: " + found);
      }
      int to = Math.min(from + maxAppends, stream.bodies().size());
      if (node.node().archive() != null && found.size() >= ARCHIVED_PAGE_APPENDS) {
        to = Math.min(to, from + found.size());
      }
      if (!found.isEmpty()
          && from + found.size() < to
          && mayBeTrimmed(node, lookup, stream)
          && checkPage(node, lookup, stream.offsets().get(from + found.size()), 1) == null) {
        to = from + found.size(); // a page ends before an append that is gone
      }
      if (!found.equals(stream.bodies().subList(from, to))
          || !page.next().toString().equals(stream.offsets().get(to))) {
        throw new Violation("S1", read + ": " + found + " up to " + page.next() + " in " + stream);
      }
      return page.next().toString();
    } catch (UnreadableStreamException e) {
      boolean right =
          switch (e.reason()) {
            case WRONG_OFFSET -> from < 0;
            case TRIMMED -> mayBeTrimmed(node, lookup, stream);
            case WRONG_SUB_OFFSET, BROKEN_LINK -> false;
          };
      if (!right) {
        throw new Violation("S6", read + ": " + e.getMessage());
      }
      return null;
    }
  }

  private boolean mayBeTrimmed(SimNode node, Lookup lookup, Plain stream) {
    StreamRow row = lookup.row();
    return history.isDeletedAfter(row.name(), lookup.appliedSequence())
        || (stream.created().trimmedWithLog() && row.tail().first() < messagesFrom(node));
  }

  private static long messagesFrom(SimNode node) {
    ServedCatalog catalog = node.node().kept().published();
    return catalog == null ? node.node().log().firstSequence() : catalog.messagesFrom().sequence();
  }

  /** Checks that a replay of a log that has caught up gives the table of the whole log. */
  void checkReplay(SimNode node) {
    StreamTable table = replay(node, node.committed());
    history.now().streams().keySet().forEach(n -> compare(node, n, table.get(n), node.committed()));
    long rows =
        table
            .snapshot()
            .rows()
            .filter(row -> !row.name().startsWith(ForgettingModel.PREFIX))
            .count();
    if (rows != history.now().streams().size()) {
      throw new Violation("S5", node.id() + " replays " + table.snapshot().rows().toList());
    }
  }

  /** Checks a row without the model, against a replay of the node's committed entries. */
  public static void checkOwnLog(SimNode node, String name, Lookup lookup) {
    long applied = lookup.appliedSequence();
    if (applied > node.committed()
        || !Objects.equals(lookup.row(), replay(node, applied).get(name))) {
      throw new Violation("S5", node.id() + " has " + lookup + ", unlike its committed log");
    }
  }

  private static StreamTable replay(SimNode node, long upTo) {
    StreamTable table = new StreamTable(0);
    for (long next = node.directory().log().firstSequence(); next <= upTo; ) {
      var frame = node.directory().log().frameAt(next).orElseThrow();
      table.apply(frame);
      next = frame.last().sequence() + 1;
    }
    return table;
  }

  private void compare(SimNode node, String name, @Nullable StreamRow row, long sequence) {
    Plain stream = history.at(sequence).streams().get(name);
    // an erasure drops the producers and readers of a deleted stream that forks still read
    boolean isErased = row != null && row.gone() && row.equals(row.forReads());
    String expected =
        stream == null
            ? "nothing"
            : describe(stream, history.countedForks(name, sequence), isErased);
    String found = row == null ? "nothing" : describe(row);
    if (!found.equals(expected)) {
      throw new Violation(
          "S5", "%s has %s for %s, not %s".formatted(node.id(), found, name, expected));
    }
  }

  private static String describe(Plain stream, long forks, boolean isErased) {
    long bytes = stream.bodies().stream().mapToLong(String::length).sum();
    return describe(
        stream.end(),
        bytes,
        stream.created().json(),
        stream.created().ttlSeconds(),
        stream.closed(),
        stream.gone(),
        forks,
        isErased ? null : stream.seq(),
        isErased ? Map.of() : new TreeMap<>(stream.producers()),
        isErased ? null : stream.reader(),
        stream.created().trimmedWithLog());
  }

  private static String describe(StreamRow row) {
    Map<String, Numbered> producers = new TreeMap<>();
    row.producers().forEach(p -> producers.put(p.id(), new Numbered(p.id(), p.epoch(), p.seq())));
    return describe(
        row.end(),
        row.tail().bytes(),
        row.isJson(),
        row.settings().ttlSeconds(),
        row.closed(),
        row.gone(),
        row.forks(),
        row.seq(),
        producers,
        positionOf(row),
        row.settings().trimmedWithLog());
  }

  /** Returns the stored position of the only reader, or null. */
  static @Nullable String positionOf(StreamRow row) {
    return row.readers().isEmpty() ? null : String.valueOf(row.readers().getFirst().offset());
  }

  private static String describe(@Nullable Object... values) {
    return "end=%s bytes=%s json=%s ttl=%s closed=%s gone=%s forks=%s seq=%s producers=%s reader=%s log=%s"
        .formatted(values);
  }
}
