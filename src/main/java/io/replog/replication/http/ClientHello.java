package io.replog.replication.http;

import io.netty.buffer.ByteBuf;
import java.util.Set;

/**
 * Checks the lengths in the first TLS record of a client (RFC 5246, 7.4.1.2) for {@link
 * StrictSslHandler}. The JDK creates objects for each element of a list in this message, and keeps
 * some lists until the connection closes: 4 KiB of signature algorithms took 48 KB.
 */
final class ClientHello {
  /** A hello has less than 2 KiB also with post-quantum key exchange. */
  private static final int MAX_BYTES = 4 << 10;

  /** Enough for the longest host name, or 160 cipher suites. */
  private static final int MAX_LIST_BYTES = 320;

  /**
   * The extensions that the JDK parses into lists: server_name, status_request, supported_groups,
   * signature_algorithms, ALPN, status_request_v2 and signature_algorithms_cert.
   */
  private static final Set<Integer> LISTS = Set.of(0, 5, 10, 13, 16, 17, 50);

  private static final int MESSAGE_TYPE = 1;
  private static final int VERSION_AND_RANDOM_BYTES = 34;

  private ClientHello() {}

  /**
   * Returns whether a record is not exactly one hello within the limits. Returns false while a
   * record of an allowed length is incomplete.
   *
   * @param length the record's announced length in bytes
   * @param received the bytes after the record's header
   */
  static boolean isInvalid(int length, ByteBuf received) {
    try {
      return length > MAX_BYTES
          || (received.readableBytes() >= length && !hasShortLists(received.readSlice(length)));
    } catch (IndexOutOfBoundsException truncated) {
      return true;
    }
  }

  private static boolean hasShortLists(ByteBuf hello) {
    if (hello.readByte() != MESSAGE_TYPE || hello.readUnsignedMedium() != hello.readableBytes()) {
      return false;
    }
    hello.skipBytes(VERSION_AND_RANDOM_BYTES);
    hello.skipBytes(hello.readUnsignedByte()); // the session id
    int longest = readVector(hello).readableBytes(); // the cipher suites
    hello.skipBytes(hello.readUnsignedByte()); // the compression methods
    ByteBuf extensions = hello.isReadable() ? readVector(hello) : hello;
    while (extensions.isReadable()) {
      boolean isList = LISTS.contains(extensions.readUnsignedShort());
      int length = readVector(extensions).readableBytes();
      longest = Math.max(longest, isList ? length : 0);
    }
    return longest <= MAX_LIST_BYTES;
  }

  private static ByteBuf readVector(ByteBuf in) {
    return in.readSlice(in.readUnsignedShort());
  }
}
