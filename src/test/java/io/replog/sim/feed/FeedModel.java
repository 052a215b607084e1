package io.replog.sim.feed;

import io.replog.core.Entry;
import io.replog.sim.compaction.ForgettingModel;
import io.replog.sim.harness.Violation;
import io.replog.sim.replication.CommittedLog;
import io.replog.sim.streams.StreamText;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Every stream that the committed log has ever had, from its text and without the nodes' code. */
final class FeedModel {
  /** One stream from its creation to its deletion. */
  static final class Life {
    final String name;
    final int id;
    final boolean isTrimmedWithLog;

    /** The stream's own appends by their offsets, in the order of the log. */
    final NavigableMap<String, Appended> appends = new TreeMap<>();

    long deletedAt = Long.MAX_VALUE;
    private String end;

    private Life(StreamText creation) {
      this.name = creation.name();
      this.id = Integer.parseUnsignedInt(creation.fields().get("id"), 16);
      this.isTrimmedWithLog = creation.has("retention");
      this.end = creation.offset();
    }
  }

  /**
   * @param body with the parts
   * @param frame the last sequence of the append's frame
   */
  record Appended(Life life, String start, StreamText text, String body, long frame) {
    long sequence() {
      return text.entry().sequence();
    }

    long millis() {
      return text.entry().timestamp();
    }

    long n() {
      return Long.parseLong(text.fields().get("n"));
    }

    @Override
    public String toString() {
      return text.toString();
    }
  }

  private record Key(String name, int id) {}

  final NavigableMap<Long, Appended> appends = new TreeMap<>();

  private final CommittedLog log;
  private final Map<String, Life> newest = new HashMap<>();
  private final Map<Key, Life> lives = new HashMap<>();
  private final List<Long> times = new ArrayList<>(List.of(1L));
  private final StringBuilder parts = new StringBuilder();
  private long last;
  private long frame;

  FeedModel(CommittedLog log) {
    this.log = log;
  }

  /** Takes the entries that were committed since the last call, and returns the last sequence. */
  long advance() {
    while (last < log.last()) {
      Entry entry = log.at(++last);
      if ("".equals(entry.key()) || last <= frame) {
        take(StreamText.of(entry));
      }
    }
    return last;
  }

  @Nullable Life life(String name, int id) {
    return lives.get(new Key(name, id));
  }

  /** Returns the times of all appends, and one before them. */
  List<Long> times() {
    return times;
  }

  /** Returns whether the stream of an append shows it after an entry, apart from retention. */
  boolean isShown(Appended append, long after) {
    ForgettingModel.Plain capped = log.forgetting().at(after).get(append.life().name);
    return append.sequence() <= after
        && append.life().deletedAt > after
        && (capped == null || append.n() > capped.from());
  }

  private void take(StreamText text) {
    if (last > frame) {
      frame = last + Long.parseLong(text.fields().getOrDefault("entries", "1")) - 1;
    }
    Life life = newest.get(text.name());
    if (text.is("create")) {
      life = new Life(text);
      newest.put(life.name, life);
      lives.put(new Key(life.name, life.id), life);
    } else if (text.is("part")) {
      parts.append(text.body());
    } else if (text.is("append")) {
      Appended append = new Appended(life, life.end, text, parts + text.body(), frame);
      parts.setLength(0);
      if (!Long.toString(append.millis()).equals(text.fields().get("time"))) {
        throw new Violation("R6", text + " lacks the timestamp " + append.millis());
      }
      life.end = text.offset();
      life.appends.put(life.end, append);
      appends.put(last, append);
      times.add(append.millis());
    } else if (life != null && (text.is("delete") || text.has("gone"))) {
      life.deletedAt = Math.min(life.deletedAt, last);
    }
  }
}
