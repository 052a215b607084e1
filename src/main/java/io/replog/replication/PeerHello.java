package io.replog.replication;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The first bytes of each direction of a stream: "replog", then the protocol version in two bytes.
 * Both nodes send them immediately, so that they detect a wrong peer early. They also flush the
 * headers of a response that has no other content yet.
 */
public final class PeerHello {
  /** Version of the protocol. The media type of the request contains it too. */
  public static final int VERSION = 1;

  /** Length in bytes. */
  public static final int BYTES = 8;

  private static final byte[] MAGIC = "replog".getBytes(US_ASCII);

  private PeerHello() {}

  /** Returns the hello in a new buffer. */
  public static ByteBuffer bytes() {
    return ByteBuffer.allocate(BYTES).put(MAGIC).putShort((short) VERSION).flip();
  }

  /**
   * Checks the {@value #BYTES} bytes that the peer has sent.
   *
   * @throws MalformedMessageException if they are not a hello of this protocol version
   */
  static void check(ByteBuffer in) throws MalformedMessageException {
    byte[] magic = new byte[MAGIC.length];
    in.get(magic);
    if (!Arrays.equals(magic, MAGIC)) {
      throw new MalformedMessageException("the peer's bytes do not start with \"replog\"");
    }
    int version = in.getShort() & 0xffff;
    if (version != VERSION) {
      throw new MalformedMessageException(
          "the peer uses protocol version " + version + ", this node uses version " + VERSION);
    }
  }
}
