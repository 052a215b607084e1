package io.replog.trust;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.bouncycastle.util.Arrays.concatenate;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import javax.crypto.Cipher;
import javax.crypto.Mac;
import javax.crypto.spec.GCMParameterSpec;
import javax.crypto.spec.SecretKeySpec;
import org.bouncycastle.math.ec.rfc7748.X25519;

/**
 * A TLS 1.2 client (RFC 5246) that presents the server's own certificate without its private key.
 * {@link #isTrustedAt} plays a server without a key. No library sends such handshakes.
 */
public enum Impostor {
  /** The control: presents no certificate, so the server must complete the handshake. */
  ANONYMOUS,
  /** Omits CertificateVerify. */
  WITHOUT_PROOF,
  /** Sends the alert no_certificate in place of CertificateVerify. */
  WITH_ALERT,
  /** Sends this alert encrypted, behind a record with the version of DTLS. */
  WITH_HIDDEN_ALERT;

  private static final int ALERT = 21;
  private static final int HANDSHAKE = 22;
  private static final int CERTIFICATE = 11;
  private static final byte[] NO_CERTIFICATE = {1, 41};
  private static final byte[] RANDOM = new byte[32];

  /** Offers ECDHE_ECDSA_WITH_AES_128_GCM_SHA256 with X25519. */
  public static byte[] hello(int signatureAlgorithms) {
    byte[] algorithms = vector(2, vector(2, hex("0403".repeat(signatureAlgorithms))));
    byte[] extensions = concatenate(hex("000a00060004001d0017ff01000100000d"), algorithms);
    return record(
        HANDSHAKE,
        message(1, concatenate(hex("0303"), RANDOM, hex("000002c02b0100"), vector(2, extensions))));
  }

  /** Returns whether the server at a port of the loopback address completes the handshake. */
  public boolean isAccepted(int port) throws IOException, GeneralSecurityException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(20_000);
      byte[] hello = hello(1);
      socket.getOutputStream().write(hello);
      var transcript = new ByteArrayOutputStream();
      transcript.write(hello, 5, hello.length - 5);
      var in = new DataInputStream(socket.getInputStream());
      byte[] answer = answer(readServerMessages(in, transcript), transcript);
      try {
        socket.getOutputStream().write(answer);
        return in.read() == 20; // ChangeCipherSpec
      } catch (SocketException reset) {
        return false;
      }
    }
  }

  /**
   * Poses as a server: sends an unsigned key exchange, and only then the certificates. Returns
   * whether the next client continues the handshake.
   *
   * @param recordBytes length of the records into which the impostor splits its messages
   */
  public static boolean isTrustedAt(
      ServerSocket listening, List<X509Certificate> certificates, int recordBytes)
      throws IOException, GeneralSecurityException {
    byte[] flight = concatenate(serverHello(), message(12, hex("03001d2009" + "00".repeat(31))));
    for (X509Certificate certificate : certificates) {
      flight = concatenate(flight, certificates(certificate.getEncoded()));
    }
    return firstReplyTo(listening, concatenate(flight, message(14, new byte[0])), recordBytes)
        == HANDSHAKE;
  }

  /** Returns an algorithm identifier that the JDK parses in 2^60 steps: ecdsa-with-Specified. */
  static byte[] nestedAlgorithm() {
    byte[] algorithm = hex("300b0609608648016503040201");
    for (int i = 0; i < 60; i++) {
      algorithm = sequence(concatenate(hex("06072a8648ce3d0403"), algorithm));
    }
    return algorithm;
  }

  /** Returns a DER sequence. */
  static byte[] sequence(byte[] content) {
    int lengthBytes = content.length < 256 ? 1 : 2;
    String header = content.length < 128 ? "30" : "308" + lengthBytes;
    return concatenate(hex(header), vector(lengthBytes, content));
  }

  private static byte[] certificateBomb() {
    return certificates(
        sequence(concatenate(hex("3003020101"), nestedAlgorithm(), hex("03020000"))));
  }

  /** Sends a server a certificate with nested algorithms. Returns whether an alert follows. */
  public static boolean serverRejectsABomb(int port) throws IOException {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      socket.setSoTimeout(20_000);
      socket.getOutputStream().write(hello(1));
      var in = new DataInputStream(socket.getInputStream());
      readServerMessages(in, new ByteArrayOutputStream());
      socket.getOutputStream().write(record(HANDSHAKE, certificateBomb()));
      return in.read() == ALERT;
    }
  }

  /** Prefers secp521r1 (25) to secp256r1 (23). Returns the curve that the server chooses. */
  public static int curveOfKeyExchange(Socket socket) throws IOException {
    String hello = HexFormat.of().formatHex(hello(1)).replace("001d0017", "00190017");
    socket.getOutputStream().write(hex(hello));
    var in = new DataInputStream(socket.getInputStream());
    return readServerMessages(in, new ByteArrayOutputStream()).get(12)[2];
  }

  /** Sends such a certificate to the next client. Returns whether the client ends the handshake. */
  public static boolean clientRejectsABomb(ServerSocket listening) throws IOException {
    return firstReplyTo(listening, concatenate(serverHello(), certificateBomb()), 100) != HANDSHAKE;
  }

  private static byte[] serverHello() {
    return message(2, concatenate(hex("0303"), RANDOM, hex("00c02b000005ff01000100")));
  }

  private static byte[] certificates(byte[] certificate) {
    return message(CERTIFICATE, vector(3, vector(3, certificate)));
  }

  /** Answers the next client's hello. Returns the type of its next record; -1 if it disconnects. */
  private static int firstReplyTo(ServerSocket listening, byte[] flight, int recordBytes)
      throws IOException {
    listening.setSoTimeout(20_000);
    try (Socket socket = listening.accept()) {
      socket.setSoTimeout(20_000);
      var in = new DataInputStream(socket.getInputStream());
      in.skipNBytes(3);
      in.skipNBytes(in.readUnsignedShort());
      for (int at = 0; at < flight.length; at += recordBytes) {
        socket
            .getOutputStream()
            .write(
                record(
                    HANDSHAKE,
                    Arrays.copyOfRange(flight, at, Math.min(flight.length, at + recordBytes))));
      }
      return in.read();
    } catch (SocketException reset) {
      return -1;
    }
  }

  private static Map<Integer, byte[]> readServerMessages(
      DataInputStream in, ByteArrayOutputStream transcript) throws IOException {
    Map<Integer, byte[]> messages = new HashMap<>();
    while (!messages.containsKey(14)) { // ServerHelloDone
      in.skipNBytes(3);
      ByteBuffer record = ByteBuffer.wrap(in.readNBytes(in.readUnsignedShort()));
      transcript.writeBytes(record.array());
      while (record.hasRemaining()) {
        int header = record.getInt();
        byte[] body = new byte[header & 0xffffff];
        record.get(body);
        messages.put(header >>> 24, body);
      }
    }
    return messages;
  }

  private byte[] answer(Map<Integer, byte[]> server, ByteArrayOutputStream transcript)
      throws GeneralSecurityException {
    byte[] share = new byte[32];
    byte[] premaster = new byte[32];
    X25519.scalarMultBase(RANDOM, 0, share, 0);
    X25519.scalarMult(RANDOM, 0, server.get(12), 4, premaster, 0); // from ServerKeyExchange
    byte[] serverRandom = Arrays.copyOfRange(server.get(2), 2, 34);
    byte[] master = prf(premaster, "master secret", concatenate(RANDOM, serverRandom), 48);
    byte[] keys = prf(master, "key expansion", concatenate(serverRandom, RANDOM), 40);
    byte[] chain = this == ANONYMOUS ? new byte[3] : server.getOrDefault(CERTIFICATE, new byte[0]);
    byte[] exchange = concatenate(message(CERTIFICATE, chain), message(16, vector(1, share)));
    transcript.writeBytes(exchange);
    byte[] finished =
        message(20, prf(master, "client finished", Digests.sha256(transcript.toByteArray()), 12));
    byte[] changeCipherSpec =
        switch (this) {
          case ANONYMOUS, WITHOUT_PROOF -> hex("140303000101");
          case WITH_ALERT -> concatenate(record(ALERT, NO_CERTIFICATE), hex("140303000101"));
          case WITH_HIDDEN_ALERT ->
              concatenate(hex("14fefd000101"), encrypt(keys, 0, ALERT, NO_CERTIFICATE));
        };
    return concatenate(
        record(HANDSHAKE, exchange),
        changeCipherSpec,
        encrypt(keys, this == WITH_HIDDEN_ALERT ? 1 : 0, HANDSHAKE, finished));
  }

  private static byte[] encrypt(byte[] keys, long sequence, int type, byte[] plain)
      throws GeneralSecurityException {
    byte[] nonce = hex("001800000000000" + sequence); // begins with the length that DTLS reads
    Cipher cipher = Cipher.getInstance("AES/GCM/NoPadding");
    cipher.init(
        Cipher.ENCRYPT_MODE,
        new SecretKeySpec(keys, 0, 16, "AES"),
        new GCMParameterSpec(128, concatenate(Arrays.copyOfRange(keys, 32, 36), nonce)));
    cipher.updateAAD(
        ByteBuffer.allocate(13).putLong(sequence).put(record(type, plain), 0, 5).flip());
    return record(type, concatenate(nonce, cipher.doFinal(plain)));
  }

  private static byte[] prf(byte[] secret, String label, byte[] data, int length)
      throws GeneralSecurityException {
    Mac mac = Mac.getInstance("HmacSHA256");
    mac.init(new SecretKeySpec(secret, "HmacSHA256"));
    byte[] seed = concatenate(label.getBytes(US_ASCII), data);
    byte[] out = {};
    for (byte[] a = mac.doFinal(seed); out.length < length; a = mac.doFinal(a)) {
      out = concatenate(out, mac.doFinal(concatenate(a, seed)));
    }
    return Arrays.copyOf(out, length);
  }

  private static byte[] record(int type, byte[] body) {
    return concatenate(new byte[] {(byte) type, 3, 3}, vector(2, body));
  }

  private static byte[] message(int type, byte[] body) {
    return concatenate(new byte[] {(byte) type}, vector(3, body));
  }

  private static byte[] vector(int lengthBytes, byte[] body) {
    return concatenate(hex(HexFormat.of().toHexDigits(body.length, 2 * lengthBytes)), body);
  }

  private static byte[] hex(String digits) {
    return HexFormat.of().parseHex(digits);
  }
}
