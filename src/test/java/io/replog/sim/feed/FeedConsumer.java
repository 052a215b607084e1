package io.replog.sim.feed;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.replog.core.stream.Prefixes;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamTable;
import io.replog.core.stream.VisibleAppends.Visible;
import io.replog.node.read.FeedCursor;
import io.replog.node.read.FeedPage;
import io.replog.sim.feed.FeedModel.Appended;
import io.replog.sim.feed.FeedModel.Life;
import io.replog.sim.harness.Violation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A consumer of the feed, whose tables have the appends of each stream. It takes the pages as the
 * libraries do, and checks them against the {@link FeedModel}. {@code docs/internals/feed.md} lists
 * the properties.
 */
final class FeedConsumer {
  /** A page's changes: a {@link Visible}, or the name of a deleted stream. */
  static final class Changes implements FeedPage.Changes {
    final List<Object> all = new ArrayList<>();
    private final int limit;

    Changes(int limit) {
      this.limit = limit;
    }

    @Override
    public void appended(Visible append) {
      all.add(append);
    }

    @Override
    public void deleted(String name) {
      all.add(name);
    }

    @Override
    public boolean isFull() {
      return all.size() >= limit;
    }
  }

  final Prefixes prefixes;

  private final FeedModel model;
  private final Map<String, Life> tables = new HashMap<>();
  private FeedPage.Start start;

  /** The consumer needs no append up to this sequence. */
  private long passed;

  private long sinceMillis;
  private long lastFrame;

  FeedConsumer(FeedModel model, Prefixes prefixes, FeedPage.Start start) {
    this.model = model;
    this.prefixes = prefixes;
    this.start = start;
    this.sinceMillis = start instanceof FeedPage.Since(long millis) ? millis : 0;
  }

  FeedPage.Start start() {
    return start;
  }

  /**
   * @param applied the end of the table that has judged the page
   * @param mayLack tells the appends that the node may have dropped since that table
   * @param givenUpBefore streams that are trimmed with the log show no earlier append
   */
  void take(
      FeedPage.Complete page,
      Changes changes,
      long applied,
      Predicate<Appended> mayLack,
      long givenUpBefore) {
    passed = start instanceof FeedPage.Now ? applied : passed;
    long earlierFrame = lastFrame;
    for (Object change : changes.all) {
      if (change instanceof Visible visible) {
        Appended append = modelOf(visible);
        if (!model.isShown(append, applied)
            || !isWanted(append)
            || (append.life().isTrimmedWithLog && append.sequence() < givenUpBefore)) {
          throw new Violation("R4", "the feed of " + prefixes.list() + " shows " + append);
        } else if (append.sequence() <= passed) {
          throw new Violation("R1", "the feed shows " + append + " after entry " + passed);
        } else if (append.frame() == earlierFrame) {
          throw new Violation("R2", "a page has ended within the commit of " + append);
        } else if (append.millis() < sinceMillis) {
          throw new Violation("R6", "a feed since " + sinceMillis + " begins with " + append);
        }
        pass(append.sequence() - 1, applied, mayLack);
        add(append);
      } else {
        delete((String) change, applied);
      }
    }
    pass(page.isUpToDate() ? applied : page.cursor().position(), applied, mayLack);
    continueAfter(page.cursor());
    if (page.isUpToDate()) {
      for (Life life : tables.values()) {
        if (life.deletedAt <= applied) {
          throw new Violation("R3", "a consumer keeps " + life.name + " after " + life.deletedAt);
        }
      }
    }
  }

  /** Deletes the streams that a later list lacks, as the libraries do with {@code known}. */
  void resume(FeedCursor cursor, StreamTable.Snapshot list) {
    tables
        .values()
        .removeIf(
            life -> {
              StreamRow row = list.get(life.name);
              return row == null || row.gone() || row.id() != life.id;
            });
    continueAfter(cursor);
  }

  private void continueAfter(FeedCursor cursor) {
    start = FeedCursor.parse(cursor.text(prefixes), prefixes);
  }

  private Appended modelOf(Visible visible) {
    Life life = model.life(visible.append().name(), visible.streamId());
    Appended append = life == null ? null : life.appends.get(visible.append().end().toString());
    if (append == null) {
      throw new Violation("R4", "the feed shows an append of another stream: " + visible);
    } else if (!append.start().equals(visible.start().toString())
        || !append.body().contentEquals(ISO_8859_1.decode(visible.data().duplicate()))
        || append.millis() != visible.append().timeMillis()) {
      throw new Violation("R1", "the feed shows " + append + " as " + visible);
    }
    return append;
  }

  private boolean isWanted(Appended append) {
    return prefixes.list().stream().anyMatch(append.life().name::startsWith);
  }

  private void pass(long upTo, long applied, Predicate<Appended> mayLack) {
    for (Appended skipped :
        model.appends.subMap(passed, false, Math.max(passed, upTo), true).values()) {
      if (isWanted(skipped)
          && skipped.millis() >= sinceMillis
          && model.isShown(skipped, applied)
          && !mayLack.test(skipped)) {
        throw new Violation(sinceMillis > 0 ? "R6" : "R1", "the feed omits " + skipped);
      }
    }
    passed = Math.max(passed, upTo);
  }

  private void add(Appended append) {
    Life earlier = tables.put(append.life().name, append.life());
    if (earlier != null && earlier.id != append.life().id) {
      throw new Violation("R3", "no deletion of the earlier stream precedes " + append);
    }
    passed = append.sequence();
    lastFrame = append.frame();
    sinceMillis = 0;
  }

  private void delete(String name, long applied) {
    Life life = tables.remove(name);
    if (prefixes.list().stream().noneMatch(name::startsWith) || name.startsWith("__ds/")) {
      throw new Violation("R4", "the feed of " + prefixes.list() + " names " + name);
    } else if (life != null && life.deletedAt > applied) {
      throw new Violation("R3", "the feed deletes " + name + ", which still exists");
    }
  }
}
