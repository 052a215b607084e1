package io.replog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.replog.cli.bench.BenchCommand;
import io.replog.cli.bench.BenchLoad;
import io.replog.cli.bench.BenchReport;
import io.replog.cli.bench.BenchRun;
import io.replog.cli.terminal.Failure;
import io.replog.client.Credentials;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import javax.xml.parsers.DocumentBuilderFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

@Timeout(60)
@Tag("slow")
class BenchTest {
  private final StringWriter out = new StringWriter();
  private final StringWriter err = new StringWriter();
  private final Set<String> bodies = ConcurrentHashMap.newKeySet();
  private final AtomicInteger appends = new AtomicInteger();
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final AtomicInteger refusals = new AtomicInteger();
  private volatile int status = 201;
  private volatile long stallAt = -1;
  private volatile long stallMs;
  private volatile String mode = "READ_WRITE";
  private volatile String role = "MASTER";
  private volatile String active = "null";
  private volatile String events = "";
  private volatile boolean endsConnections;
  private HttpServer server;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(threads);
    server.createContext("/cluster", exchange -> answer(exchange, 200, cluster()));
    server.createContext(
        "/messages",
        exchange -> {
          if (exchange.getRequestMethod().equals("GET")) {
            follow(exchange);
            return;
          }
          bodies.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          stall(appends.incrementAndGet());
          if (endsConnections) {
            exchange.getResponseHeaders().add("Connection", "close");
          }
          answer(exchange, refusals.getAndDecrement() > 0 ? 503 : status, "{\"sequence\":1}");
        });
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
    threads.close();
  }

  private String cluster() {
    return "{\"node\":\"m\",\"role\":\"%s\",\"mode\":\"%s\",\"active\":%s,\"lastSequence\":%d}"
        .formatted(role, mode, active, appends.get());
  }

  /** Sends each byte of the events as a chunk, and leaves the stream open. */
  private void follow(HttpExchange exchange) throws IOException {
    exchange.sendResponseHeaders(events.isEmpty() ? 503 : 200, events.isEmpty() ? -1 : 0);
    for (byte next : events.getBytes(UTF_8)) {
      exchange.getResponseBody().write(next);
      exchange.getResponseBody().flush();
    }
  }

  private void stall(int number) {
    if (number == stallAt) {
      try {
        Thread.sleep(stallMs);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    }
  }

  private static void answer(HttpExchange exchange, int status, String body) throws IOException {
    byte[] bytes = body.getBytes(UTF_8);
    exchange.getResponseHeaders().add("Content-Type", "application/json");
    exchange.sendResponseHeaders(status, bytes.length);
    exchange.getResponseBody().write(bytes);
    exchange.close();
  }

  private int bench(String options) {
    return benchWithWarmUp(" --warm-up 0" + options);
  }

  private int benchWithWarmUp(String options) {
    CommandLine line = new CommandLine(new CommandsTest.Top());
    line.addSubcommand(new BenchCommand());
    line.setExecutionExceptionHandler(
        (failure, command, parsed) -> Failure.report(failure, command.getErr()));
    return line.setOut(new PrintWriter(out, true))
        .setErr(new PrintWriter(err, true))
        .execute(
            ("bench --url http://127.0.0.1:" + server.getAddress().getPort() + options).split(" "));
  }

  private double number(String name) {
    var found = Pattern.compile("\"" + name + "\":([\\d.]+)").matcher(out.toString());
    assertThat(found.find()).as("%s", out).isTrue();
    return Double.parseDouble(found.group(1));
  }

  private static BenchLoad load(String url, int size, int batch, int pipeline) {
    return new BenchLoad(
        URI.create(url),
        1,
        pipeline,
        Duration.ZERO,
        Duration.ofSeconds(30),
        (long) pipeline,
        null,
        "2",
        false,
        500L,
        size,
        batch,
        Credentials.NONE);
  }

  private static String request(int size, int batch, long number) {
    return text(load("http://h:1", size, batch, 1), number);
  }

  private static String text(BenchLoad load, long number) {
    ByteBuf request = load.request(UnpooledByteBufAllocator.DEFAULT, number);
    try {
      return request.toString(UTF_8);
    } finally {
      request.release();
    }
  }

  @Test
  void requestIsCompleteAndMessagesDiffer() {
    assertThat(request(3, 1, 7))
        .isEqualTo(
            """
            POST /messages HTTP/1.1\r
            Host: h:1\r
            Content-Type: application/json\r
            Content-Length: 49\r
            \r
            {"message":"007","w":2,"j":false,"timeoutMs":500}\
            """);
    assertThat(request(21, 2, 7))
        .endsWith(
            "{\"messages\":[\"0000000000000000014xx\",\"0000000000000000015xx\"],\"w\":2,"
                + "\"j\":false,\"timeoutMs\":500}");
    assertThat(request(0, 1, 7)).contains("{\"message\":\"\",");
  }

  @Test
  void closedLoopEndsAtCountAndReportsLatency() {
    assertThat(bench(" --count 200 --clients 4 -w majority --output json")).isZero();
    assertThat(number("appends")).isEqualTo(200);
    assertThat(appends).hasValue(200);
    assertThat(number("p50")).isPositive().isLessThanOrEqualTo(number("max"));
    assertThat(number("appendsPerSecond")).isPositive();
    assertThat(bodies).hasSize(200);
    assertThat(bodies).allSatisfy(body -> assertThat(body).contains("\"w\":\"majority\""));
  }

  @Test
  void aConnectionThatTheNodeEndsFailsNoAppend() {
    endsConnections = true;
    assertThat(bench(" --count 20 --clients 2")).as("%s", out).isZero();
    assertThat(bench(" --count 20 --clients 2 --rate 400")).as("%s", out).isZero();
    assertThat(appends).hasValue(40);
  }

  @Test
  void followersCountTheirEvents() {
    events = ": ok\n\nid: 1-0000000a\ndata: id: 7\n\n:\n\nid: 2-0000000b\ndata: {}\n\n";
    assertThat(bench(" --count 2 --clients 1 --followers 3 --output json")).isZero();
    assertThat(number("streams")).isEqualTo(3);
    assertThat(number("events")).isEqualTo(6);
  }

  @Test
  void aGapFailsAFollower() {
    events = "id: 1-0000000a\ndata: {}\n\nid: 12-0000000b\ndata: {}\n\n";
    assertThat(bench(" --count 2 --clients 1 --followers 3")).isEqualTo(1);
    assertThat(out.toString()).contains("3 got 3 events", "3 (follower: entry out of order)");
  }

  @Test
  void aRejectedFollowerEndsTheRunBeforeItsFirstAppend() {
    assertThat(bench(" --followers 3")).isEqualTo(1);
    assertThat(err.toString()).contains("cannot open follower 1 of 3", "replog.limits.streams");
    assertThat(appends).hasValue(0);
  }

  /** The test node responds only after it has received all appends. */
  @Test
  void pipelineSendsConcurrentAppends() throws Exception {
    int pipeline = 8;
    try (ServerSocket node = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      BenchLoad load = load("http://127.0.0.1:" + node.getLocalPort(), 3, 1, pipeline);
      threads.execute(() -> answerTogether(node, pipeline, text(load, 1).length()));
      BenchReport report = new BenchReport(load);
      try (BenchRun run = new BenchRun(load, report)) {
        run.run(done -> {});
      }
      assertThat(report.done()).isEqualTo(pipeline);
    }
  }

  private static void answerTogether(ServerSocket node, int requests, int length) {
    try (Socket client = node.accept()) {
      client.setSoTimeout(10_000);
      client.getInputStream().readNBytes(requests * length);
      String answer = "HTTP/1.1 201 Created\r\nContent-Length: 0\r\n\r\n";
      client.getOutputStream().write(answer.repeat(requests).getBytes(UTF_8));
      client.getInputStream().read();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /**
   * All appends are due within 250 ms, but the first response takes 500 ms and there is only one
   * client.
   */
  @Test
  void openLoopMeasuresLatencyFromScheduledTime() {
    stallAt = 1;
    stallMs = 500;
    assertThat(bench(" --rate 400 --clients 1 --count 100 --output json")).isZero();
    assertThat(number("p50")).isGreaterThan(250);
    assertThat(number("max")).isGreaterThanOrEqualTo(500);
  }

  /** The warm-up has 200 appends, but its first response comes only after its end. */
  @Test
  void openLoopLeavesTheBacklogOfTheWarmUpBehind() {
    stallAt = 1;
    stallMs = 600;
    assertThat(benchWithWarmUp(" --warm-up 0.5 --rate 400 --clients 1 --count 10 --output json"))
        .isZero();
    assertThat(number("appends")).isEqualTo(10);
    assertThat(appends).hasValueBetween(10, 11);
  }

  @Test
  void openLoopDoesNotExceedRate() {
    assertThat(bench(" --rate 400 --clients 4 --count 40 --output json")).isZero();
    assertThat(number("appendsPerSecond")).isLessThanOrEqualTo(400);
  }

  @Test
  void exitCodeReflectsTimeoutsAndFailures() {
    status = 202;
    assertThat(bench(" --count 10 --clients 2")).isEqualTo(3);
    assertThat(out.toString()).contains("not in time").contains("appends/s").contains("p99.9");
    status = 201;
    refusals.set(1);
    assertThat(bench(" --count 10 --clients 2")).isEqualTo(1);
    assertThat(out.toString()).contains("failed      1 (HTTP 503)");
  }

  @Test
  void plotShowsLatenciesByWriteConcernOverTimeAndAgainstLoad(@TempDir Path directory)
      throws Exception {
    Path file = directory.resolve("latency.svg");
    assertThat(bench(" --duration 0.2 --clients 2 --plot " + file)).isZero();
    var drawing = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(file.toFile());
    assertThat(drawing.getElementsByTagName("g").getLength()).isEqualTo(3);
    assertThat(drawing.getDocumentElement().getTextContent())
        .contains("w=1 j=false", "w=majority j=false", "w=majority j=true", "w=all j=true")
        .contains("99.9 %", "Over time", "Against load", "appends/s", "p99")
        .doesNotContain("true: none");
    assertThat(bodies).anySatisfy(body -> assertThat(body).contains("\"w\":\"all\",\"j\":true"));
  }

  @Test
  void plotFailsBeforeTheMeasurementIfTheFileCannotBeWritten(@TempDir Path directory) {
    assertThat(bench(" --plot " + directory.resolve("missing").resolve("file.svg"))).isEqualTo(1);
    assertThat(err.toString()).contains("cannot write", "missing/file.svg");
    assertThat(bench(" -w 1 --plot " + directory.resolve("file.svg"))).isEqualTo(2);
    assertThat(err.toString()).contains("omit -w, -j and --rate");
    assertThat(appends).hasValue(0);
  }

  @Test
  void appendsThroughAStandbyThatKnowsTheActiveMaster() {
    role = "STANDBY";
    mode = "READ_ONLY";
    assertThat(bench(" --count 5")).isEqualTo(1);
    assertThat(err.toString()).contains("does not accept appends now");

    active = "{\"node\":\"other\",\"url\":\"http://127.0.0.1:1\"}";
    assertThat(bench(" --count 5 --followers 1")).isEqualTo(1);
    assertThat(err.toString()).contains("--followers needs the active master", "127.0.0.1:1");
    assertThat(appends).hasValue(0);

    assertThat(bench(" --count 5")).isZero();
    assertThat(appends).hasValue(5);
  }

  @Test
  void rejectsReadOnlyNodeBeforeLoad() {
    mode = "READ_ONLY";
    assertThat(bench(" --duration 0.3")).isEqualTo(1);
    assertThat(err.toString()).contains("does not accept appends now");
    assertThat(appends).hasValue(0);
  }
}
