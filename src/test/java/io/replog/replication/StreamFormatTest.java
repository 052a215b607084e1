package io.replog.replication;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Pins version 1 of the replication stream. The codec of the released commit has written the
 * fixture; each line has a type, a seed of {@link RandomMessages}, and the bytes. Never change a
 * line: a released node rejects any other bytes.
 */
class StreamFormatTest {

  static List<Arguments> released() throws IOException {
    return Files.readAllLines(Path.of("src/test/resources/released/stream-1.txt")).stream()
        .map(line -> Arguments.of((Object[]) line.split(" ", 3)))
        .toList();
  }

  @ParameterizedTest(name = "{0} {1}")
  @MethodSource("released")
  void writesAndReadsTheReleasedBytes(String name, long seed, String hex) throws Exception {
    Class<?> type =
        RandomMessages.types().stream()
            .filter(one -> one.getSimpleName().equals(name))
            .findFirst()
            .orElseThrow();
    PeerMessage message = new RandomMessages(seed).next(type);
    ByteBuffer body =
        ByteBuffer.wrap(HexFormat.of().parseHex(hex))
            .position(PeerMessageCodec.LENGTH_BYTES)
            .slice();

    assertThat(HexFormat.of().formatHex(PeerMessageCodecTest.encoded(message).array()))
        .isEqualTo(hex);
    assertThat(PeerMessageCodec.decode(body, false)).isEqualTo(message);
  }

  @Test
  void theHelloAndEveryMessageArePinned() throws IOException {
    assertThat(HexFormat.of().formatHex(PeerHello.bytes().array())).isEqualTo("7265706c6f670001");
    for (Class<?> type : RandomMessages.types()) {
      assertThat(released()).map(line -> (String) line.get()[0]).contains(type.getSimpleName());
    }
  }
}
