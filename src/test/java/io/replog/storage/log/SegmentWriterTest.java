package io.replog.storage.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Frame;
import io.replog.storage.DataDirectory;
import io.replog.storage.FrameSource;
import io.replog.storage.SimDisk;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Which appends leave zeros at the end of the newest segment. */
class SegmentWriterTest {
  private static final int SMALL = 100;
  private static final int LARGE = 64 << 10;

  private final SimDisk disk = new SimDisk("data");
  private final FrameSource source = new FrameSource();

  @AutoClose
  private final DataDirectory directory =
      DataDirectory.open(disk, "n", UUID::randomUUID, LogOptions.DEFAULT);

  @BeforeEach
  void join() {
    directory.saveState(directory.state().withCluster(FrameSource.CLUSTER));
  }

  @Test
  void appendsOfUpTo32KibArePadded() {
    assertThat(paddingAfter(SMALL)).isEqualTo(LogOptions.DEFAULT.firstChunkBytes());
    for (int i = 0; i < 20; i++) {
      assertThat(paddingAfter(32 << 10)).isPositive();
    }
  }

  @Test
  void largeAppendsAreNotPaddedNorIsASmallOneAmongThem() {
    for (int i = 1; i <= 50; i++) {
      assertThat(paddingAfter(i % 25 == 0 ? SMALL : LARGE)).as("append %d", i).isZero();
    }
  }

  @Test
  void thePaddingReturnsWithSmallAppends() {
    for (int i = 0; i < 25; i++) {
      paddingAfter(LARGE);
    }
    paddingAfter(SMALL);
    paddingAfter(SMALL);
    assertThat(paddingAfter(SMALL)).isPositive();
  }

  private int paddingAfter(int messageBytes) {
    directory.log().append(source.next("x".repeat(messageBytes)));
    int frames = source.frames().stream().mapToInt(Frame::size).sum();
    return disk.content(LogFiles.segment(1)).length - SegmentHeader.BYTES - frames;
  }
}
