package io.replog.client;

import static io.replog.client.RawServer.write;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The client gets a response whole or not at all, and stops reading one that has no end. */
@Timeout(120)
class BrokenResponsesTest {
  private static final long SEED = Long.getLong("seed", 1);
  private static final Failover IMPATIENT = new Failover(Duration.ZERO, List.of());
  private static final String HEAD = "HTTP/1.1 200 OK\r\nStream-Next-Offset: 12\r\n";
  private static final String BODY = "abcdefghij\r\n0\r\n\r\nz";
  private static final String SIZED = HEAD + "Content-Length: 18\r\n\r\n" + BODY;
  private static final String CHUNKED =
      "HTTP/1.1 100 Continue\r\n\r\n"
          + HEAD
          + "Transfer-Encoding: chunked\r\n\r\n"
          + "0a;x=y\r\nabcdefghij\r\n08\r\n\r\n0\r\n\r\nz\r\n0\r\nTrailer: 1\r\n\r\n";

  /** Far more than the client's limits and the buffers of the system together. */
  private static final long ENDLESS_BYTES = 128 << 20;

  @ParameterizedTest
  @ValueSource(strings = {SIZED, CHUNKED})
  void aResponseThatIsSplitAnywhereArrivesWhole(String response) throws Exception {
    var random = new Random(SEED);
    RawServer.Script splitting =
        connection -> {
          for (int first = 1; ; first++) {
            RawRequest.read(connection.getInputStream());
            for (int from = 0, to = first; from < response.length(); ) {
              write(connection, response.substring(from, Math.min(to, response.length())));
              LockSupport.parkNanos(500_000);
              from = to;
              to += 1 + random.nextInt(40);
            }
          }
        };
    try (var node = new RawServer(null, splitting);
        var client = new ReplogClient(node.url())) {
      for (int i = 0; i < response.length(); i++) {
        StreamPage page = read(client);
        assertThat(page.text() + page.nextOffset()).as("seed %d", SEED).isEqualTo(BODY + "12");
      }
      assertThat(node.connections()).isOne();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {SIZED, CHUNKED, HEAD + "Stream-Closed: true\r\n\r\n"})
  void aResponseThatIsCutAnywhereIsLost(String response) throws Exception {
    var random = new Random(SEED);
    var part = new AtomicReference<String>();
    RawServer.Script cutting =
        connection -> {
          RawRequest.read(connection.getInputStream());
          write(connection, part.get());
          connection.setSoLinger(random.nextBoolean(), 0); // ends with a reset, or in order
        };
    try (var node = new RawServer(null, cutting);
        var client = new ReplogClient(node.url())) {
      for (int length = 0; length < response.length(); length++) {
        part.set(response.substring(0, length));
        assertThatThrownBy(() -> read(client), "seed %d: %s", SEED, part)
            .isInstanceOf(LostAnswerException.class);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "|H",
        "|\r\n",
        "|HTTP/1.1 100 Continue\r\n\r\n",
        HEAD + "X: |x",
        HEAD + "|X: y\r\n",
        HEAD + "X: y\r\n| z\r\n",
        HEAD + "\r\n|x",
        HEAD + "Content-Length: 9000000000\r\n\r\n|x",
        HEAD + "Transfer-Encoding: chunked\r\n\r\n|0",
        HEAD + "Transfer-Encoding: chunked\r\n\r\n7fffffffffff\r\n|x",
        HEAD + "Transfer-Encoding: chunked\r\n\r\n0\r\n|X: y\r\n",
        "HTTP/1.1 400 Bad\r\n\r\n|x"
      })
  void theClientLeavesAResponseWithoutAnEnd(String startAndFiller) throws Exception {
    String[] parts = startAndFiller.split("\\|", -1);
    String filler = parts[1].repeat(10_000);
    var sent = new AtomicLong();
    var ended = new CompletableFuture<Void>();
    RawServer.Script endless =
        connection -> {
          try {
            RawRequest.read(connection.getInputStream());
            write(connection, parts[0]);
            while (sent.addAndGet(filler.length()) < ENDLESS_BYTES) {
              write(connection, filler);
            }
          } finally {
            ended.complete(null);
          }
        };
    try (var node = new RawServer(null, endless);
        var client = new ReplogClient(node.url())) {
      assertThatThrownBy(() -> read(client)).isInstanceOf(ClientException.class);
      ended.get();
      assertThat(sent).hasValueLessThan(ENDLESS_BYTES / 2);
    }
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        HEAD + "Content-Length: -1\r\n\r\nab",
        HEAD + "Content-Length: 1\r\n\r\nab",
        HEAD + "Content-Length: two\r\n\r\nab",
        HEAD + "Content-Length: 99999999999999999999\r\n\r\nab",
        HEAD + "Content-Length: 1\r\nContent-Length: 2\r\n\r\nab",
        HEAD + "Transfer-Encoding: gzip\r\n\r\nab",
        HEAD + "Transfer-Encoding: chunked\r\n\r\n1\r\nab\r\n0\r\n\r\n",
        HEAD + "Transfer-Encoding: chunked\r\n\r\n-1\r\nab\r\n0\r\n\r\n",
        "HTTP/1.1 0 Zero\r\n\r\n",
        "HTTP/1.1 2000 OK\r\n\r\n",
        "SSH-2.0-OpenSSH\r\n\r\n"
      })
  void aResponseWithAWrongLengthOrStatusIsRefused(String response) throws Exception {
    try (var node = answering(response);
        var client = new ReplogClient(node.url())) {
      assertThatThrownBy(() -> read(client)).isInstanceOf(ClientException.class);
    }
  }

  @Test
  void bytesBeyondTheLengthPassForNoResponse() throws Exception {
    try (var node = answering(SIZED + SIZED.replace("abc", "xyz"));
        var client = new ReplogClient(node.url())) {
      assertThatThrownBy(() -> read(client)).isInstanceOf(LostAnswerException.class);
    }
  }

  @Test
  void onlyAWholePageOfJsonMayEndWithItsConnection() throws Exception {
    String json = "Content-Type: application/json\r\n\r\n[1,2";
    var rest = new AtomicReference<>(json + "]");
    RawServer.Script ending =
        connection -> {
          RawRequest.read(connection.getInputStream());
          write(connection, HEAD + rest.get());
        };
    try (var node = new RawServer(null, ending);
        var client = new ReplogClient(node.url())) {
      assertThat(read(client).jsonValues()).containsExactly("1", "2");
      for (String doubtful : List.of(json, "\r\nbytes")) {
        rest.set(doubtful);
        assertThatThrownBy(() -> read(client)).isInstanceOf(LostAnswerException.class);
      }
    }
  }

  @Test
  void gzipIsRefusedAndNeverExpanded() throws Exception {
    var bomb = new ByteArrayOutputStream();
    try (var gzip = new GZIPOutputStream(bomb)) {
      gzip.write(new byte[20 << 20]);
    }
    String head = HEAD + "Content-Encoding: gzip\r\nContent-Length: " + bomb.size() + "\r\n\r\n";
    try (var node = answering(head + bomb.toString(ISO_8859_1));
        var client = new ReplogClient(node.url())) {
      assertThatThrownBy(() -> read(client))
          .isInstanceOf(BadAnswerException.class)
          .hasMessageContaining("encoding");
    }
  }

  @Test
  void aWriteToANodeThatReadsNothingEndsAtItsTimeout() throws Exception {
    var limits = new Limits(Duration.ofMinutes(1), Duration.ofMillis(200), Duration.ZERO, 1);
    Append append = Append.of("x".repeat(30 << 20)).withTimeout(Duration.ofMillis(300));
    var ended = new CompletableFuture<Void>();
    try (var node = new RawServer(null, _ -> ended.join());
        var client = new ReplogClient(node.url(), limits)) {
      assertThatThrownBy(() -> client.append(append)).hasMessageContaining("the node is silent");
    } finally {
      ended.complete(null);
    }
  }

  private static RawServer answering(String response) throws IOException {
    return new RawServer(
        null,
        connection -> {
          while (true) {
            RawRequest.read(connection.getInputStream());
            write(connection, response);
          }
        });
  }

  private static StreamPage read(ReplogClient client) throws ClientException {
    return client.stream("s", IMPATIENT).pageAt("-1");
  }
}
