package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.HashChain;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.Page;
import io.replog.core.stream.RowChange;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSettings;
import io.replog.history.WholeLog;
import io.replog.http.read.ReadableLog;
import io.replog.http.response.HeapUse;
import io.replog.http.response.MemoryBudget;
import io.replog.node.api.Node;
import io.replog.node.api.StreamApi;
import io.replog.storage.DataDirectory;
import io.replog.storage.disk.FileDisk;
import io.replog.storage.log.LogOptions;
import io.replog.storage.log.SegmentedLog;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class StreamPagesTest {
  private static final int SEGMENT_BYTES = 4 << 10;

  @Test
  void readsAcrossMoreSegmentsThanStayOpenAndLongFramesOnTheirOwnThreads(@TempDir Path root) {
    LogOptions options = LogOptions.DEFAULT.withoutPreallocation().withSegmentBytes(SEGMENT_BYTES);
    try (var directory = DataDirectory.open(new FileDisk(root), "a", UUID::randomUUID, options)) {
      SegmentedLog log = directory.log();
      log.setOrigin(HashChain.origin(UUID.randomUUID()));
      StreamRow row = StreamRow.of("s", 1, StreamSettings.of("text/plain"), null, 0);
      StringBuilder written = new StringBuilder();
      for (int n = 1; n <= 5500; n++) {
        String text = n == 5400 ? "x".repeat(2 << 20) : n + "y".repeat(60);
        StreamFrame frame = new StreamFrame(log.lastSequence() + 1);
        row = frame.append(row, StreamBody.of(text.getBytes(UTF_8), false), RowChange.NONE);
        log.append(encode(log, frame.payloads()));
        written.append(text);
      }
      assertThat(log.sealedSegments().firstSequences()).hasSizeGreaterThan(100);
      Node node =
          (Node)
              Proxy.newProxyInstance(
                  Node.class.getClassLoader(),
                  new Class<?>[] {Node.class},
                  (_, method, _) ->
                      switch (method.getName()) {
                        case "wholeLog" -> WholeLog.of(log, directory.kept(), null);
                        case "streams" -> withoutStreams();
                        default -> log;
                      });
      AtomicInteger longReads = new AtomicInteger();
      var readable =
          new ReadableLog(
              node,
              Runnable::run,
              task -> {
                longReads.incrementAndGet();
                task.run();
              });
      StreamPages pages =
          new StreamPages(node, readable, new MemoryBudget(64 << 20), new HeapUse());

      StringBuilder read = new StringBuilder();
      for (Offset from = Offset.BEGINNING; !from.equals(row.end()); ) {
        Page page =
            pages
                .read(
                    row,
                    new Start.At(from),
                    Links.PAGE_APPENDS,
                    Links.PAGE_BYTES,
                    false,
                    _ -> {},
                    () -> true)
                .join();
        assertThat(longReads.get() == 0 || from.n() >= 4000).isTrue();
        read.append(new String(page.body(), UTF_8));
        from = page.next();
      }

      assertThat(read.toString()).isEqualTo(written.toString());
      assertThat(longReads).hasPositiveValue();
      assertThat(log.openSealedFiles()).isLessThanOrEqualTo(options.openSegments());
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1 << 20, 20 << 20})
  void theLast16MibAreRecentWhereverTheSegmentsEnd(int segmentBytes, @TempDir Path root) {
    LogOptions options = LogOptions.DEFAULT.withoutPreallocation().withSegmentBytes(segmentBytes);
    try (var directory = DataDirectory.open(new FileDisk(root), "a", UUID::randomUUID, options)) {
      SegmentedLog log = directory.log();
      directory.saveState(directory.state().withCluster(UUID.randomUUID()));
      assertThat(log.recentFrom()).isEqualTo(1);
      for (long n = 1; n <= 170; n++) {
        log.append(encode(log, List.of(new byte[128 << 10])));
        assertThat(log.recentFrom()).isBetween(Math.max(1, n - 128), Math.max(1, n - 118));
      }
    }
    try (var directory = DataDirectory.open(new FileDisk(root), "a", UUID::randomUUID, options)) {
      SegmentedLog log = directory.log();
      assertThat(log.recentFrom()).isBetween(42L, 52L);
      log.truncateAfter(150);
      assertThat(log.recentFrom()).isBetween(22L, 32L);
    }
  }

  private static Object withoutStreams() {
    return Proxy.newProxyInstance(
        StreamApi.class.getClassLoader(), new Class<?>[] {StreamApi.class}, (_, _, _) -> 0L);
  }

  private static Frame encode(SegmentedLog log, List<byte[]> payloads) {
    return FrameCodec.encode(
        new HashChain(), log.lastHash(), log.lastSequence() + 1, 1, 1, StreamEntry.KEY, payloads);
  }
}
