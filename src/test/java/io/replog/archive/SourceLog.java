package io.replog.archive;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.replog.core.DamagedFrameException;
import io.replog.core.Era;
import io.replog.core.FrameCodec;
import io.replog.core.HashChain;
import io.replog.storage.DataDirectory;
import io.replog.storage.FrameSource;
import io.replog.storage.SimDisk;
import io.replog.storage.disk.Disk;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.SegmentedLog;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** A local log that a test fills and uploads. The timestamp of a frame is the test's choice. */
final class SourceLog {
  static final UUID CLUSTER = FrameSource.CLUSTER;
  static final LogOptions SMALL = new LogOptions(2048, 256, 512, 2);

  final DataDirectory data;
  final SegmentedLog log;
  final EraDirectory directory;
  long epoch;
  int packBytes = 500;
  private Uploader uploader;

  SourceLog(ObjectStore store) {
    this(store, new SimDisk("source"));
  }

  SourceLog(ObjectStore store, Disk disk) {
    this(store, disk, SMALL);
  }

  SourceLog(ObjectStore store, Disk disk, LogOptions options) {
    data = DataDirectory.open(disk, "master-0", UUID::randomUUID, options);
    data.saveState(data.state().withCluster(CLUSTER));
    log = data.log();
    epoch = data.state().logEpoch() + 1;
    directory = new EraDirectory(store, CLUSTER, Era.of(epoch));
  }

  KeptDirectory kept() {
    return data.kept().directory();
  }

  SourceLog append(long timestamp, String... messages) {
    log.append(
        FrameCodec.encode(
            new HashChain(),
            log.lastHash(),
            log.lastSequence() + 1,
            epoch,
            timestamp,
            timestamp % 3 == 0 ? "key-" + timestamp : null,
            Stream.of(messages).map(message -> message.getBytes(UTF_8)).toList()));
    return this;
  }

  /** Makes the entries durable, so that a trim may remove them. */
  void sync() throws IOException {
    log.sync();
    log.durableMark().write(log.mark().endingAt(log.lastSequence(), log.lastHash()));
  }

  /** Appends and uploads batches of two entries, 10 ms apart. */
  SourceLog fill(int batches) {
    for (int i = 0; i < batches; i++) {
      append(log.lastTimestamp() + 10, "first of " + i, "zweite Hälfte").upload();
    }
    return this;
  }

  /** Returns the uploader of a master that has just taken over. */
  Uploader newUploader(ArchiveNote.Past past) throws DamagedFrameException {
    long last = log.lastSequence();
    Origin origin = new OriginSearch(log, last, log.lastTimestamp(), past).open(directory, null);
    uploader = new Uploader(directory, origin, log, packBytes, last, log.lastTimestamp());
    return uploader;
  }

  Uploader upload() {
    long last = log.lastSequence();
    try {
      if (uploader == null) {
        uploader = newUploader(ArchiveNote.Past.NOWHERE);
      }
      while (uploader.archived() < last) {
        uploader.upload(last, last);
      }
    } catch (DamagedFrameException e) {
      throw new AssertionError(e);
    }
    uploader.deleteTails();
    return uploader;
  }

  List<ByteBuffer> frames(long from, long last) {
    return LongStream.rangeClosed(from, last)
        .mapToObj(sequence -> log.frameAt(sequence).orElseThrow().bytes())
        .toList();
  }

  static SourceLog restore(ObjectStore store, Disk disk, long from, long last) throws IOException {
    ArchivedCluster cluster = new ArchivedCluster(store, null);
    Restore restore =
        new Restore(
            cluster.era(null).log(),
            from,
            last,
            null,
            why -> {
              throw new ArchiveException(why);
            });
    restore.into(
        disk,
        SMALL,
        restore.masterState("master-0", cluster.highestEra(), new SplittableRandom(1)),
        "memory:",
        _ -> {});
    return new SourceLog(store, disk);
  }
}
