package io.replog.storage.kept;

import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.EntryCursor;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.storage.kept.KeptFile.Run;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The messages in the files of one catalog. Every other entry from {@link #from} up to the boundary
 * belongs to a stream. A method that needs a missing file throws {@link KeptFileException}.
 */
public final class KeptMessages {
  /** A message with the hash of the entry before it. */
  public record Message(Hash hashBefore, Entry entry) {}

  /** Which copies of the files a reader may use. */
  public enum Copies {
    /** This node's disk, so the reader waits for no other machine. */
    DISK,

    /** On a master also the secondaries' disks. */
    NODES,

    /** Also the archive, which alone has the earliest files. */
    ALL
  }

  private final KeptLog kept;
  private final ServedCatalog served;
  private final Catalog catalog;
  private final Copies copies;

  KeptMessages(KeptLog kept, ServedCatalog served, Copies copies) {
    this.kept = kept;
    this.served = served;
    this.catalog = served.catalog;
    this.copies = copies;
  }

  public ServedCatalog catalog() {
    return served;
  }

  /** Returns the sequence before which messages are given up, or beyond this reader's reach. */
  public long from() {
    return Math.max(
        catalog.messagesFrom().sequence(), copies == Copies.ALL ? 0 : catalog.localFrom());
  }

  /** Returns whether there may be a message before a sequence. Reads no file. */
  public boolean mayHaveBefore(long end) {
    return files(from(), end).iterator().hasNext();
  }

  /** Returns the run that has a message; empty for any other entry. */
  public Optional<Run> runWith(long sequence) {
    Catalog.File file = catalog.fileOf(sequence);
    return sequence < from() || file == null || file.messages() == 0
        ? Optional.empty()
        : read(file, open -> Optional.ofNullable(open.runFrom(sequence)))
            .filter(run -> run.frames().firstSequence() <= sequence);
  }

  public Optional<Message> messageAt(long sequence) {
    return runWith(sequence).map(run -> messageIn(run, sequence));
  }

  /** Returns the hash of a message, of the entry before one, or of the last given-up entry. */
  public Optional<Hash> hashAt(long sequence) {
    LogStart start = catalog.messagesFrom();
    boolean isKnown = !start.hashBefore().equals(LogStart.ORIGIN.hashBefore());
    return isKnown && sequence == start.before()
        ? Optional.of(start.hashBefore())
        : messageAt(sequence)
            .map(message -> message.entry().hash())
            .or(() -> messageAt(sequence + 1).map(Message::hashBefore));
  }

  /** Returns the first message from a sequence on, or {@code end} if none precedes that. */
  public long next(long sequence, long end) {
    return firstSince(0, sequence, end);
  }

  /** Like {@link #next}, for the messages whose timestamp is not before a time. */
  public long firstSince(long millis, long sequence, long end) {
    long first = Math.max(sequence, from());
    for (Catalog.File file : files(first, end)) {
      if (file.maxMillis() >= millis) {
        long found = read(file, open -> open.firstMessageSince(millis, first));
        if (found <= file.last()) {
          return Math.min(found, end);
        }
      }
    }
    return end;
  }

  /** Returns the first entry from a sequence on that is no kept message, at most {@code end}. */
  public long afterRun(long sequence, long end) {
    long next = sequence;
    for (Catalog.File file : files(sequence, end)) {
      long first = next;
      if (first < Math.max(from(), file.first())) {
        break;
      }
      next =
          file.messages() == file.end().sequence() - file.first()
              ? file.end().sequence()
              : read(file, open -> open.afterMessages(first));
    }
    return Math.min(next, end);
  }

  /** Returns where the last messages before {@code end} begin, or all if there are fewer. */
  public long startOfLast(long count, long end) {
    long left = count;
    for (Catalog.File file : catalog.filesFrom(from()).reversed()) {
      if (file.last() < end && file.messages() < left) {
        left -= file.messages();
      } else if (file.first() < end && file.messages() > 0) {
        long[] sequences = read(file, open -> sequencesBefore(end, open));
        if (sequences.length >= left) {
          return next(sequences[(int) (sequences.length - left)], end);
        }
        left -= sequences.length;
      }
    }
    return next(from(), end);
  }

  private Iterable<Catalog.File> files(long first, long end) {
    List<Catalog.File> later = first < end ? catalog.filesFrom(first) : List.of();
    return () ->
        later.stream()
            .takeWhile(file -> file.first() < end)
            .filter(file -> file.messages() > 0)
            .iterator();
  }

  private <T extends @Nullable Object> T read(Catalog.File file, Function<KeptFile, T> read) {
    return switch (copies) {
      case DISK -> kept.readLocal(file, read);
      case NODES -> kept.readFromNodes(file, read);
      case ALL -> kept.read(file, true, read);
    };
  }

  private static long[] sequencesBefore(long end, KeptFile file) {
    LongStream.Builder all = LongStream.builder();
    file.forEachRun(
        run ->
            LongStream.range(
                    run.frames().firstSequence(), Math.min(end, run.frames().lastSequence() + 1))
                .forEach(all));
    return all.build().toArray();
  }

  private static Message messageIn(Run run, long sequence) {
    Hash before = run.hashBefore();
    EntryCursor entry = new EntryCursor();
    entry.reset(run.frames().bytes());
    try {
      while (entry.next() && entry.sequence() < sequence) {
        before = Hash.read(ByteBuffer.wrap(entry.bytes(), entry.hashAt(), Hash.BYTES));
      }
    } catch (DamagedFrameException e) {
      throw new IllegalStateException("a frame with a valid hash cannot be parsed", e);
    }
    return new Message(before, entry.entry());
  }
}
