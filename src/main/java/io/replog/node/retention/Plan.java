package io.replog.node.retention;

import io.replog.core.Configuration;
import io.replog.core.Seat;

/**
 * What may leave the log now. {@link #of} has every reason to keep an entry, and depends on nothing
 * but its arguments (docs/internals/trimming.md, <i>What is trimmed</i>).
 *
 * @param wanted where the settings, a trim or a step want the log to begin
 * @param moveAnchorsBefore the master should replace the earlier anchors, so that a later plan gets
 *     further
 */
public record Plan(long wanted, Purpose purpose, Limit limit, long moveAnchorsBefore) {

  static Plan of(Facts facts, long wanted, Purpose purpose) {
    Limit limit =
        new Limit(wanted, null)
            .atMost(facts.committed() + 1, Obstacle.Plain.UNCOMMITTED)
            .atMost(forStreams(facts.streams(), wanted, purpose))
            .atMost(forKeys(facts, purpose), Obstacle.Plain.DEDUPLICATION)
            .atMost(facts.lowestUncertified(), Obstacle.Plain.UNSIGNED)
            .atMost(facts.archive())
            .atMost(forCopies(facts.copies()));
    long withoutAnchors =
        switch (purpose) {
          case DELETE -> Math.min(wanted, facts.streams().beginnings().keepFrom());
          case FREE_DISK -> wanted;
          case COMPACT, GIVE_UP_MESSAGES -> limit.keepFrom();
        };
    return new Plan(
        wanted, purpose, limit, Math.min(withoutAnchors, facts.streams().movableBefore()));
  }

  /** A message of the deduplication window may move to a kept file, but never go. */
  private static long forKeys(Facts facts, Purpose purpose) {
    return switch (purpose) {
      case DELETE, GIVE_UP_MESSAGES -> facts.oldestKey();
      case FREE_DISK, COMPACT -> Math.max(facts.oldestKey(), facts.keysInFilesBefore());
    };
  }

  private static Limit forStreams(Facts.Streams streams, long wanted, Purpose purpose) {
    long anchor = streams.anchors().keepFrom();
    long beginning = streams.beginnings().keepFrom();
    Obstacle oldAnchor = new Obstacle.OldAnchor(streams.anchors());
    return switch (purpose) {
      case DELETE -> {
        if (streams.areImported()) {
          yield new Limit(1, Obstacle.Plain.IMPORTED_STREAMS);
        }
        // an anchor moves by itself, so the operator learns of the live stream
        yield beginning < wanted
            ? new Limit(Math.min(anchor, beginning), new Obstacle.LiveStream(streams.beginnings()))
            : new Limit(anchor, oldAnchor);
      }
      case FREE_DISK -> new Limit(anchor, oldAnchor);
      case GIVE_UP_MESSAGES -> new Limit(Math.max(anchor, streams.movableBefore()), oldAnchor);
      case COMPACT -> Limit.NONE;
    };
  }

  /** Even if all are left behind, a majority has had the entries: they are committed. */
  private static Limit forCopies(Facts.Copies copies) {
    Limit limit = Limit.NONE;
    for (Configuration configuration : copies.membership().inForce()) {
      for (Seat seat : configuration.seats()) {
        if (!copies.leftBehind().contains(seat.node())
            && !copies.longVacant().contains(seat.node())) {
          limit = limit.atMost(copies.copiedBy(seat.store()) + 1, new Obstacle.Behind(seat.node()));
        }
      }
    }
    for (Facts.Secondary secondary : copies.secondaries()) {
      if (!copies.leftBehind().contains(secondary.node())) {
        limit = limit.atMost(secondary.copied() + 1, new Obstacle.Behind(secondary.node()));
      }
    }
    return limit;
  }
}
