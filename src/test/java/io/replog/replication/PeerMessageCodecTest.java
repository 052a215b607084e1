package io.replog.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.replication.PeerMessage.DeliveryFailed;
import io.replog.replication.PeerMessage.FetchResponse;
import io.replog.replication.PeerMessage.LeaveRequest;
import io.replog.replication.PeerMessage.Replicate;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class PeerMessageCodecTest {
  private static final int ROUNDS = 200;

  static List<Class<?>> types() {
    return RandomMessages.types();
  }

  static List<Class<?>> typesWithFrames() {
    return List.of(Replicate.class, FetchResponse.class, PeerMessage.KeptChunk.class);
  }

  static List<Class<?>> typesWithoutFrames() {
    return types().stream().filter(type -> !typesWithFrames().contains(type)).toList();
  }

  private static ByteBuffer withExtraByte(ByteBuffer bytes) {
    return ByteBuffer.allocate(bytes.remaining() + 1).put(bytes.duplicate()).put((byte) 7).flip();
  }

  /** Encodes a whole message, with its length field. */
  static ByteBuffer encoded(PeerMessage message) {
    int head = PeerMessageCodec.headBytes(message);
    ByteBuffer frames = PeerMessageCodec.frames(message).duplicate();
    ByteBuffer out = ByteBuffer.allocate(head + frames.remaining());
    PeerMessageCodec.encodeHead(message, head, out);
    assertThat(out.position()).isEqualTo(head);
    return out.put(frames).flip();
  }

  private static ByteBuffer body(PeerMessage message) {
    return encoded(message).position(PeerMessageCodec.LENGTH_BYTES).slice();
  }

  @ParameterizedTest
  @MethodSource("types")
  void decodesWhatItEncodes(Class<?> type) throws MalformedMessageException {
    RandomMessages random = new RandomMessages(1);
    for (int i = 0; i < ROUNDS; i++) {
      PeerMessage message = random.next(type);
      ByteBuffer body = body(message);
      assertThat(PeerMessageCodec.decode(body.duplicate(), false)).isEqualTo(message);
      assertThat(PeerMessageCodec.decode(body, true)).isEqualTo(message);
    }
  }

  @ParameterizedTest
  @MethodSource("types")
  void rejectsATruncatedMessage(Class<?> type) throws MalformedMessageException {
    RandomMessages random = new RandomMessages(2);
    for (int i = 0; i < 5; i++) {
      PeerMessage message = random.next(type);
      ByteBuffer body = body(message);
      int fields = body.limit() - PeerMessageCodec.frames(message).remaining();
      for (int length = 0; length < fields; length++) {
        ByteBuffer cut = body.slice(0, length);
        assertThatExceptionOfType(MalformedMessageException.class)
            .isThrownBy(() -> PeerMessageCodec.decode(cut, false));
      }
      for (int length = fields; length < body.limit(); length++) {
        PeerMessage shorter = PeerMessageCodec.decode(body.slice(0, length), false);
        assertThat(PeerMessageCodec.frames(shorter)).isEqualTo(body.slice(fields, length - fields));
      }
    }
  }

  @ParameterizedTest
  @MethodSource("typesWithFrames")
  void extraBytesBelongToTheFrames(Class<?> type) throws MalformedMessageException {
    PeerMessage message = new RandomMessages(3).next(type);
    PeerMessage longer = PeerMessageCodec.decode(withExtraByte(body(message)), false);
    assertThat(PeerMessageCodec.frames(longer))
        .isEqualTo(withExtraByte(PeerMessageCodec.frames(message)));
  }

  @ParameterizedTest
  @MethodSource("typesWithoutFrames")
  void rejectsExtraBytes(Class<?> type) {
    ByteBuffer longer = withExtraByte(body(new RandomMessages(3).next(type)));
    assertThatThrownBy(() -> PeerMessageCodec.decode(longer, false))
        .isInstanceOf(MalformedMessageException.class)
        .hasMessageContaining("1 extra bytes");
  }

  @Test
  void decodesOrRejectsAnyBytes() {
    Random random = new Random(4);
    List<ByteBuffer> valid =
        types().stream().map(type -> body(new RandomMessages(5).next(type))).toList();
    int malformed = 0;
    for (int i = 0; i < 50_000; i++) {
      byte[] bytes = new byte[random.nextInt(400)];
      random.nextBytes(bytes);
      ByteBuffer noise = ByteBuffer.wrap(bytes);
      ByteBuffer whole = valid.get(i % valid.size());
      if (i % 2 == 0 && bytes.length > 0) {
        // a valid message with a few changed bytes gets further through the decoder
        noise = ByteBuffer.allocate(whole.limit()).put(whole.duplicate()).rewind();
        for (int j = 0; j < 3; j++) {
          noise.put(random.nextInt(noise.limit()), (byte) random.nextInt());
        }
      }
      try {
        PeerMessageCodec.decode(noise, random.nextBoolean());
      } catch (MalformedMessageException e) {
        malformed++;
      }
    }
    assertThat(malformed).isBetween(10_000, 49_999);
  }

  @Test
  void namesAnUnknownType() {
    assertThatThrownBy(() -> PeerMessageCodec.decode(ByteBuffer.wrap(new byte[] {99}), false))
        .isInstanceOf(MalformedMessageException.class)
        .hasMessage("unknown message type 99");
  }

  @Test
  void truncatesALongReasonAndRejectsALongNodeId() throws MalformedMessageException {
    DeliveryFailed failed = new DeliveryFailed(1, "x".repeat(2000));
    assertThat(PeerMessageCodec.decode(body(failed), true))
        .isEqualTo(new DeliveryFailed(1, "x".repeat(FieldWriter.MAX_TRUNCATED_TEXT)));
    LeaveRequest leave = new LeaveRequest("x".repeat(FieldWriter.MAX_TEXT + 1), new UUID(1, 2));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> PeerMessageCodec.headBytes(leave))
        .withMessageContaining("4097 bytes");
  }

  @Test
  void copiesFramesAndKeepsTheirPosition() throws MalformedMessageException {
    Replicate message = (Replicate) new RandomMessages(6).next(Replicate.class);
    int before = message.frames().remaining();
    ByteBuffer body = body(message);
    Replicate copied = (Replicate) PeerMessageCodec.decode(body.duplicate(), false);
    assertThat(message.frames().remaining()).isEqualTo(before);
    body.put(body.limit() - 1, (byte) (body.get(body.limit() - 1) + 1));
    assertThat(copied).isEqualTo(message);
  }
}
