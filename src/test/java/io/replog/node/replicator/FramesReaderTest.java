package io.replog.node.replicator;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.HashChain;
import io.replog.storage.log.LogRead;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class FramesReaderTest {
  @Test
  @SuppressWarnings("ByteBufferBackingArray")
  void readersOfTheSameLongFrameShareOneArray() {
    LogRead.Frames first = FramesReader.share(frame(1));
    LogRead.Frames same = FramesReader.share(frame(1));
    LogRead.Frames other = FramesReader.share(frame(2));

    assertThat(same.bytes().array()).isSameAs(first.bytes().array());
    assertThat(same.bytes()).as("each reader has its own position").isNotSameAs(first.bytes());
    assertThat(other.bytes().array()).containsExactly(2);
  }

  private static LogRead.Frames frame(int content) {
    byte[] bytes = {(byte) content};
    return new LogRead.Frames(ByteBuffer.wrap(bytes), 1, 1, HashChain.ofContent(bytes));
  }
}
