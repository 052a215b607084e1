package io.replog.storage.kept;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import io.replog.core.FrameHeader;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Consumer;

/**
 * Writes one {@link KeptFile}. It passes messages on at once, and keeps stream entries in memory to
 * sort them by stream. Add the messages in order, and the appends in order.
 */
public final class KeptFileWriter {
  /** The usual size of a block. */
  public static final int BLOCK_BYTES = 64 << 10;

  private static final int MAX_SAMPLES = 128;

  /** About what a stream entry takes beside its payload, in its block and in the directory. */
  private static final int BYTES_PER_ENTRY = 8;

  /** A stream entry with the append that it belongs to. */
  private static final class Pending {
    final KeptEntry entry;
    final String stream;
    final long n;
    final long bytes;
    final long append;
    char block;

    Pending(KeptEntry entry, String stream, long n, long bytes, long append) {
      this.bytes = bytes;
      this.append = append;
      this.entry = entry;
      this.stream = stream;
      this.n = n;
    }
  }

  private final Consumer<byte[]> out;
  private final int blockBytes;
  private final List<Block.Slot> slots = new ArrayList<>();
  private final List<Pending> pending = new ArrayList<>();
  private final Map<String, List<Pending>> byStream = new HashMap<>();
  private long position;
  private long streamBytes;

  /** The runs of the next block of messages, without the one that is still open. */
  private final List<KeptEntry> runs = new ArrayList<>();

  private final ByteArrayOutputStream run = new ByteArrayOutputStream();
  private long runFirst;
  private long lastMessage;
  private int openBytes;
  private int openMessages;
  private long openMaxMillis;

  /**
   * @param out takes the bytes of the file in order
   */
  public KeptFileWriter(Consumer<byte[]> out, int blockBytes) {
    this.out = out;
    this.blockBytes = blockBytes;
  }

  /** Returns about the size that the file would have now; 0 if it has no entry. */
  public long bytes() {
    return position + openBytes + streamBytes;
  }

  /** Adds a frame of messages, which must be backed by an array. */
  public void addMessages(Hash hashBefore, FrameHeader header, ByteBuffer frame) {
    if (openBytes + header.size() > blockBytes) {
      writeMessages();
    }
    if (run.size() == 0 || header.firstSequence() != lastMessage + 1) {
      endRun();
      ByteBuffer hash = ByteBuffer.allocate(Hash.BYTES);
      hashBefore.write(hash);
      run.writeBytes(hash.array());
      runFirst = header.firstSequence();
      openBytes += Hash.BYTES;
    }
    run.write(frame.array(), frame.arrayOffset() + frame.position(), header.size());
    lastMessage = header.lastSequence();
    openBytes += header.size();
    openMessages += (int) (lastMessage - header.firstSequence() + 1);
    openMaxMillis = Math.max(openMaxMillis, header.timestamp());
  }

  /**
   * Adds append {@code n} of a stream, which then has so many bytes: its parts, and then the append
   * itself.
   */
  public void addAppend(String stream, long n, long bytes, List<KeptEntry> entries) {
    List<Pending> ofStream = byStream.computeIfAbsent(stream, _ -> new ArrayList<>(1));
    String shared = ofStream.isEmpty() ? stream : ofStream.getFirst().stream;
    for (KeptEntry entry : entries) {
      pending.add(new Pending(entry, shared, n, bytes, entries.getLast().sequence()));
      ofStream.add(pending.getLast());
      streamBytes += weight(entry);
    }
  }

  /** Writes the rest of a file that has an entry. {@link Catalog.File} explains the parameters. */
  public Catalog.File finish(LogStart end, long elapsedMillis, long builtAt) {
    writeMessages();
    long messageBytes = position;
    long messages = slots.stream().mapToLong(Block.Slot::entries).sum();
    long maxMillis = slots.stream().mapToLong(Block.Slot::maxMillis).max().orElse(0);
    writeStreams();
    writeDirectory();
    writeSamples();
    pending.clear(); // the audit of the file needs this memory
    byStream.clear();
    ByteBuffer index =
        ByteBuffer.allocate(1 + slots.size() * Block.Slot.BYTES).put(KeptFile.VERSION);
    slots.forEach(slot -> slot.write(index));
    out.accept(index.array());
    out.accept(ByteBuffer.allocate(Integer.BYTES).putInt(index.capacity()).array());
    return new Catalog.File(
        HashChain.ofContent(index.array()),
        position + index.capacity() + Integer.BYTES,
        slots.stream().mapToLong(Block.Slot::first).min().orElseThrow(),
        end,
        messages,
        messageBytes,
        streamBytes,
        maxMillis,
        elapsedMillis,
        builtAt);
  }

  private void endRun() {
    if (run.size() > 0) {
      runs.add(new KeptEntry(runFirst, run.toByteArray()));
      run.reset();
    }
  }

  private void writeMessages() {
    endRun();
    if (!runs.isEmpty()) {
      write(Block.Kind.MESSAGES, runs, lastMessage, openMessages, openMaxMillis);
      openBytes = 0;
      openMessages = 0;
      openMaxMillis = 0;
    }
  }

  private void writeStreams() {
    List<KeptEntry> values = new ArrayList<>();
    int bytes = 0;
    for (String stream : byStream.keySet().stream().sorted().toList()) {
      for (Pending next : requireNonNull(byStream.get(stream))) {
        if (bytes + weight(next.entry) > blockBytes) {
          write(Block.Kind.STREAMS, values);
          bytes = 0;
        }
        next.block = (char) slots.size();
        values.add(next.entry);
        bytes += weight(next.entry);
      }
    }
    write(Block.Kind.STREAMS, values);
  }

  private void writeDirectory() {
    List<KeptEntry> values = new ArrayList<>();
    for (Pending next : pending) {
      values.add(
          new KeptEntry(
              next.entry.sequence(),
              ByteBuffer.allocate(Character.BYTES).putChar(next.block).array()));
      if (values.size() >= blockBytes / 16) {
        write(Block.Kind.DIRECTORY, values);
      }
    }
    write(Block.Kind.DIRECTORY, values);
  }

  /** Takes a random byte of each equal share: a fixed stride could always meet the same stream. */
  private void writeSamples() {
    int count = (int) Math.min(MAX_SAMPLES, Math.ceilDiv(streamBytes, 256));
    SplittableRandom random = new SplittableRandom(streamBytes);
    List<KeptEntry> values = new ArrayList<>();
    int next = 0;
    long passed = 0;
    for (int i = 0; i < count; i++) {
      long wanted = (i * streamBytes + random.nextLong(streamBytes)) / count;
      while (passed <= wanted) {
        passed += weight(pending.get(next++).entry);
      }
      Pending hit = pending.get(next - 1);
      byte[] name = hit.stream.getBytes(UTF_8);
      values.add(
          new KeptEntry(
              hit.append,
              ByteBuffer.allocate(2 * Long.BYTES + name.length)
                  .putLong(hit.n)
                  .putLong(hit.bytes)
                  .put(name)
                  .array()));
    }
    write(Block.Kind.SAMPLES, values);
  }

  private void write(Block.Kind kind, List<KeptEntry> values) {
    if (!values.isEmpty()) {
      values.sort(Comparator.comparingLong(KeptEntry::sequence));
      write(kind, values, values.getLast().sequence(), values.size(), 0);
    }
  }

  /** Writes a block, and empties the list. */
  private void write(
      Block.Kind kind, List<KeptEntry> values, long last, int entries, long maxMillis) {
    if (slots.size() > Character.MAX_VALUE) {
      throw new IllegalStateException("the directory cannot name so many blocks");
    }
    byte[] bytes = Block.encode(values);
    slots.add(
        new Block.Slot(
            kind,
            values.getFirst().sequence(),
            last,
            entries,
            maxMillis,
            position,
            bytes.length,
            HashChain.ofContent(bytes)));
    out.accept(bytes);
    position += bytes.length;
    values.clear();
  }

  private static int weight(KeptEntry entry) {
    return entry.payload().length + BYTES_PER_ENTRY;
  }
}
