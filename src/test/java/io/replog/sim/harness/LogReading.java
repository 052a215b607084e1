package io.replog.sim.harness;

import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.FrameCodec;
import io.replog.core.stream.StreamEntry;
import io.replog.history.MessageHistory;
import io.replog.history.Result;
import io.replog.storage.log.LogCursor;
import io.replog.storage.log.LogRead;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;

/** Reads a node's log like its HTTP API does. */
public final class LogReading {
  private static final int BYTES = 1000;

  private LogReading() {}

  /** Checks that a reader who passes the holes finds exactly these messages before the segments. */
  public static void checkHistory(SimNode node, List<Entry> messages) {
    MessageHistory history = node.node().wholeLog().messages();
    long from = history.start().sequence();
    long end = node.node().log().firstSequence();
    List<Long> found = new ArrayList<>();
    for (long next = from; next < end; ) {
      Result<LogRead.Frames> result = history.read(next);
      if (result instanceof Result.Found<LogRead.Frames>(LogRead.Frames frames)) {
        LongStream.range(next, Math.min(end, frames.lastSequence() + 1)).forEach(found::add);
        if (node.node().archive() != null) {
          found.removeAll(streamEntriesIn(frames)); // packs have them too
        }
        next = frames.lastSequence() + 1;
      } else if (result instanceof Result.Hole<?> hole) {
        next = hole.next();
      } else if (result instanceof Result.GivenUp<?> && history.start().sequence() > next) {
        checkHistory(node, messages); // retention has gone on during a read from a secondary
        return;
      } else {
        throw new Violation("C1", node.id() + " cannot read its history: " + result);
      }
    }
    List<Long> expected =
        messages.stream().map(Entry::sequence).filter(at -> from <= at && at < end).toList();
    if (!found.equals(expected)) {
      throw new Violation("C1", node.id() + " reads the messages " + found + ", not " + expected);
    }
  }

  private static List<Long> streamEntriesIn(LogRead.Frames frames) {
    try {
      return FrameCodec.decodeAll(frames.bytes().duplicate()).stream()
          .filter(StreamEntry::isStreamFrame)
          .flatMap(frame -> frame.entries().stream())
          .map(Entry::sequence)
          .toList();
    } catch (DamagedFrameException e) {
      throw new Violation("C1", "the history has a damaged frame", e);
    }
  }

  /** Returns the entries from one sequence to another. */
  public static List<Entry> of(SimNode node, long from, long upTo) {
    List<Entry> shown = new ArrayList<>();
    LogCursor cursor = node.node().log().cursor(from);
    while (cursor.nextSequence() <= upTo) {
      if (!(cursor.next(BYTES, node.node().log().lastSequence()) instanceof LogRead.Frames read)) {
        break;
      }
      ByteBuffer in = read.bytes();
      try {
        while (in.hasRemaining()) {
          for (Entry entry : FrameCodec.decode(in).entries()) {
            if (entry.sequence() >= from && entry.sequence() <= upTo) {
              shown.add(entry);
            }
          }
        }
      } catch (DamagedFrameException e) {
        throw new Violation("7", node.id() + " shows a damaged entry", e);
      }
    }
    return shown;
  }
}
