package io.replog.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.embedded.EmbeddedChannel;
import io.replog.http.access.AccessSettings;
import io.replog.http.connection.TlsDetector;
import io.replog.http.tenant.RoundRobinExecutor.Source;
import io.replog.trust.ClientPolicy;
import io.replog.trust.Impostor;
import io.replog.trust.MutualTls;
import io.replog.trust.NodeIdentity;
import io.replog.trust.TestIdentities;
import io.replog.trust.Tokens;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.security.cert.X509Certificate;
import java.util.HexFormat;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLException;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.LoggerFactory;

/** Tests that a client cannot keep a node busy with TLS records that carry no data. */
@Timeout(60)
class TlsRecordsTest {

  private static final String REQUEST = "GET /health/liveness HTTP/1.1\r\nHost: localhost\r\n\r\n";

  private final MutualTls tls = TestIdentities.tls("ours");
  @AutoClose private Api api;

  @BeforeEach
  void start() {
    api =
        Api.guarded(
            new AccessSettings(
                () -> Tokens.parse("a append token-of-a-writer"), tls, false, false));
  }

  private SSLSocket connect(SSLContext context) throws IOException {
    SSLSocket socket =
        (SSLSocket) context.getSocketFactory().createSocket(api.connect(), "localhost", 0, true);
    socket.setSoTimeout(10_000);
    socket.startHandshake();
    return socket;
  }

  private static String firstLine(SSLSocket socket) throws IOException {
    socket.getOutputStream().write(REQUEST.getBytes(UTF_8));
    return new String(socket.getInputStream().readNBytes(12), UTF_8);
  }

  @Test
  void recordsWithDataDoNotCount() throws Exception {
    try (SSLSocket client = connect(trustingAll(MutualTls.VERSION))) {
      for (int i = 0; i < 100; i++) {
        assertIsServed(client);
      }
    }
  }

  private static void assertIsServed(SSLSocket client) throws IOException {
    client.getOutputStream().write(REQUEST.getBytes(UTF_8));
    String response = "";
    while (!response.endsWith("\r\n\r\n")) {
      response += (char) client.getInputStream().read();
    }
    assertThat(response).startsWith("HTTP/1.1 200");
    int length = Integer.parseInt(response.replaceAll("(?is).*content-length: (\\d+).*", "$1"));
    client.getInputStream().readNBytes(length);
  }

  @Test
  void aClientThatStartsASecondHandshakeIsDisconnected() throws Exception {
    try (SSLSocket client = connect(trustingAll(MutualTls.VERSION))) {
      client.startHandshake();
      assertThatExceptionOfType(IOException.class).isThrownBy(() -> firstLine(client));
    }
  }

  /** The JDK consumes no further input then, so Netty would keep all input in memory. */
  @Test
  void aClientThatEndsTlsButNotItsConnectionIsDisconnected() throws Exception {
    try (Socket raw = api.connect()) {
      var sockets = trustingAll(MutualTls.VERSION).getSocketFactory();
      SSLSocket client = (SSLSocket) sockets.createSocket(raw, "localhost", 0, false);
      raw.setSoTimeout(5_000);
      // after so much output a reset is possible, which would end a kubectl port-forward
      for (int i = 0; i < 50; i++) {
        assertIsServed(client);
      }

      client.close(); // sends close_notify, and leaves the raw socket open

      assertThat(raw.getInputStream().readAllBytes()).as("at most an alert").hasSizeLessThan(64);
    }
  }

  @Test
  void anInvalidRecordInABodyLogsNoError() throws Exception {
    ListAppender<ILoggingEvent> log = new ListAppender<>();
    log.start();
    Logger root = (Logger) LoggerFactory.getLogger(Logger.ROOT_LOGGER_NAME);
    root.addAppender(log);
    try (Socket socket = api.connect();
        Socket client =
            trustingAll(MutualTls.VERSION)
                .getSocketFactory()
                .createSocket(socket, "localhost", 0, false)) {
      String head =
          """
          POST /messages HTTP/1.1\r
          Host: localhost\r
          Content-Type: text/plain\r
          Authorization: Bearer token-of-a-writer\r
          Expect: 100-continue\r
          Content-Length: 100\r
          \r
          """;
      client.getOutputStream().write(head.getBytes(UTF_8));
      assertThat(new String(client.getInputStream().readNBytes(12), UTF_8)).endsWith("100");

      socket.getOutputStream().write(HexFormat.of().parseHex("1703030028" + "61".repeat(40)));
      socket.getInputStream().readAllBytes();
      assertThat(api.get("/health/liveness").status()).isEqualTo(200);
    } finally {
      root.detachAppender(log);
    }
    assertThat(log.list).noneMatch(event -> event.getLevel().isGreaterOrEqual(Level.WARN));
  }

  /** Returns the first message of a client. */
  private static ByteBuffer hello() throws Exception {
    SSLEngine client = trustingAll(MutualTls.VERSION).createSSLEngine();
    client.setUseClientMode(true);
    ByteBuffer hello = ByteBuffer.allocate(65_536);
    client.wrap(ByteBuffer.allocate(0), hello);
    return hello.flip();
  }

  /** The computation of the handshake lasts until the node closes the connection. */
  @Test
  void aClientThatSendsMuchDuringItsHandshakeIsDisconnected() throws Exception {
    Thread test = Thread.currentThread();
    NodeIdentity own = TestIdentities.identity("ours");
    CompletableFuture<NodeIdentity> identity =
        new CompletableFuture<NodeIdentity>().orTimeout(30, TimeUnit.SECONDS);
    MutualTls slow =
        new MutualTls(
            () -> Thread.currentThread().equals(test) ? own : identity.join(),
            () -> ClientPolicy.MIXED);
    EmbeddedChannel connection =
        new EmbeddedChannel(
            new TlsDetector(TlsDetector.context(slow), tls, true, new Source("", true)));
    var _ =
        connection.closeFuture().addListener((ChannelFutureListener) _ -> identity.complete(own));
    connection.writeInbound(Unpooled.wrappedBuffer(hello()));
    byte[] dataHeader = {23, 3, 3, 64, 0};
    connection.writeInbound(Unpooled.wrappedBuffer(dataHeader, new byte[12 << 10]));
    assertThat(connection.isOpen()).isTrue();
    connection.writeInbound(Unpooled.wrappedBuffer(new byte[12 << 10]));
    assertThat(connection.isOpen()).isFalse();
  }

  /** Such a client sends its request together with its last message of the handshake. */
  @Test
  void aClientThatResumesASessionMaySendALongRequest() throws Exception {
    SSLContext context = trustingAll(MutualTls.VERSION);
    byte[] first = null;
    for (int i = 0; i < 20; i++) {
      try (SSLSocket client = connect(context)) {
        first = first == null ? client.getSession().getId() : first;
        assertThat(client.getSession().getId()).isEqualTo(first);
        String head = REQUEST.replace("\r\n\r\n", "\r\nContent-Length: 60000\r\n\r\n");
        client.getOutputStream().write((head + "x".repeat(60_000)).getBytes(UTF_8));
        assertThat(new String(client.getInputStream().readNBytes(9), UTF_8)).isEqualTo("HTTP/1.1 ");
      }
    }
  }

  @Test
  void aClientWithALongFirstMessageIsDisconnected() {
    EmbeddedChannel connection =
        new EmbeddedChannel(
            new TlsDetector(TlsDetector.context(tls), tls, true, new Source("", true)));
    ByteBuf hello = Unpooled.buffer();
    hello.writeBytes(new byte[] {22, 3, 1, 32, 4, 1, 0, 32, 0, 3, 3}); // the beginning of 8 KiB
    connection.writeInbound(hello);
    assertThat(connection.isOpen()).isFalse();
  }

  @ParameterizedTest
  @CsvSource({"100, 22", "1000, -1"})
  void aHelloWithALongListGetsNoResponse(int algorithms, int firstByte) throws Exception {
    try (Socket socket = api.connect()) {
      socket.setSoTimeout(5_000);
      socket.getOutputStream().write(Impostor.hello(algorithms));
      assertThat(socket.getInputStream().read()).isEqualTo(firstByte);
    }
  }

  /** The JDK would wait for more after each input. The handshake times out only after 10 s. */
  @ParameterizedTest
  @CsvSource({
    "a certificate in single bytes, 16030300040b001000, 40",
    "the alert no_certificate, 15030300020129, 0",
    "the version of DTLS, 14fefd000101, 0"
  })
  void aClientThatSendsUnexpectedRecordsIsDisconnected(String name, String first, int further)
      throws Exception {
    try (Socket socket = api.connect()) {
      socket.setSoTimeout(5_000);
      socket.getOutputStream().write(Impostor.hello(1));
      var in = new DataInputStream(socket.getInputStream());
      in.skipNBytes(3);
      in.skipNBytes(in.readUnsignedShort());

      socket
          .getOutputStream()
          .write(HexFormat.of().parseHex(first + "160303000100".repeat(further)));

      assertThat(in.readAllBytes()).as(name).isEmpty();
    }
  }

  @Test
  void aClientCannotChooseASlowCurve() throws IOException {
    try (Socket socket = api.connect()) {
      assertThat(Impostor.curveOfKeyExchange(socket)).isEqualTo(23);
    }
  }

  /** TLS 1.3 has key updates: the JDK accepts thousands of them in one record. */
  @Test
  void aClientCannotChooseAVersionWithKeyUpdates() throws Exception {
    SSLContext context = trustingAll("TLSv1.3");
    try (SSLSocket client = connect(context)) {
      assertThat(client.getSession().getProtocol()).isEqualTo("TLSv1.2");
    }
    SSLParameters only = context.getDefaultSSLParameters();
    only.setProtocols(new String[] {"TLSv1.3"});
    try (SSLSocket client =
        (SSLSocket) context.getSocketFactory().createSocket(api.connect(), "localhost", 0, true)) {
      client.setSSLParameters(only);
      assertThatExceptionOfType(SSLException.class).isThrownBy(client::startHandshake);
    }
  }

  private static SSLContext trustingAll(String version) throws Exception {
    SSLContext context = SSLContext.getInstance(version);
    X509TrustManager all =
        new X509TrustManager() {
          @Override
          public void checkClientTrusted(X509Certificate[] chain, String type) {}

          @Override
          public void checkServerTrusted(X509Certificate[] chain, String type) {}

          @Override
          public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
          }
        };
    context.init(null, new TrustManager[] {all}, null);
    return context;
  }

  /** The header of a handshake record, and of application data of 18 KiB and one byte. */
  @ParameterizedTest
  @ValueSource(strings = {"1603030100", "1703034801"})
  void aHandshakeRecordOrALongRecordAfterTheHandshakeClosesTheConnection(String header)
      throws Exception {
    try (Socket raw = api.connect()) {
      var sockets = trustingAll(MutualTls.VERSION).getSocketFactory();
      ((SSLSocket) sockets.createSocket(raw, "localhost", 0, false)).startHandshake();
      raw.setSoTimeout(10_000);

      raw.getOutputStream().write(HexFormat.of().parseHex(header));

      assertThat(raw.getInputStream().readAllBytes()).as("at most an alert").hasSizeLessThan(64);
    }
  }
}
