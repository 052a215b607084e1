package io.replog.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.client.ClientException;
import io.replog.client.Credentials;
import io.replog.client.Failover;
import io.replog.client.Limits;
import io.replog.client.ListedStream;
import io.replog.client.NamedStream;
import io.replog.client.ReplogClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Processes of {@code replog stream work}, with a master, a standby and a secondary. */
@Tag("slow")
@Timeout(600)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class WorkersIT {
  private static final String JSON = "application/json";
  private static final int STREAMS = 1000;

  /** Records its page. On request it then kills its worker, which has not stored the position. */
  private static final String RECORD =
      """
      page=; while read -r event; do page="$page $event"; done
      while [ -e "$0/hold" ]; do sleep 0.1; done
      echo "$PPID $REPLOG_STREAM$page" >> "$0/done"
      if [ -e "$0/kill-$PPID" ]; then kill -9 $PPID; fi
      """;

  @RegisterExtension static final Processes PROCESSES = Processes.ofAllTests();
  @AutoClose private static ReplogClient client;
  private static TestNode master;
  private static TestNode standby;

  @TempDir private Path directory;

  private record Page(String worker, String stream, List<Integer> events) {}

  @BeforeAll
  static void start() {
    TestCluster cluster = TestCluster.with(PROCESSES).masters(2).secondaries(1).make().start();
    master = cluster.awaitActive();
    standby = cluster.otherMaster(master);
    client =
        new ReplogClient(
            master.url(), Limits.DEFAULT, Credentials.NONE, Failover.to(standby.url()));
  }

  @Test
  @Order(1)
  void aFailedPageReturnsAndTheNameStaysText() throws Exception {
    String name = "odd/$(exit 1); 'ž' \"*\"";
    byte[] data = {0, -1, '\n', 7};
    client.stream(name).create("a/b");
    client.stream(name).append("a/b", data);
    String script =
        """
        [ "$REPLOG_STREAM_ATTEMPT" -gt 1 ] || exit 7
        cat > "$0/data"; printf %s "$REPLOG_STREAM" > "$0/name"
        """;
    ReplogProcess worker = worker("odd/", "1s", "" + standby.url(), script);

    eventually(() -> isDrained("odd/"));
    worker.stop();
    assertThat(worker.output()).contains("attempt 1 exited with 7");
    assertThat(directory.resolve("data")).hasBinaryContent(data);
    assertThat(Files.readString(directory.resolve("name"))).isEqualTo(name);
  }

  @Test
  @Order(2)
  void threeWorkersHandleEachEventOnceAndAfterKillsRepeatOnlyPagesInProgress() throws Exception {
    String urls = master.url() + "," + standby.url();
    List<ReplogProcess> workers =
        Stream.generate(() -> worker("orders/", "10m", urls, RECORD)).limit(3).toList();
    appendToEach(0, 5);
    appendToEach(5, 10);
    eventually(() -> isDrained("orders/"));

    List<Page> calm = pages();
    assertThat(calm.stream().map(Page::worker).distinct()).hasSize(3);
    assertThat(eventsByStream(calm)).hasSize(STREAMS).containsOnly(events(0, 10));

    Files.writeString(directory.resolve("done"), "");
    Path hold = Files.createFile(directory.resolve("hold"));
    appendToEach(10, 20);
    Files.createFile(directory.resolve("kill-" + workers.getFirst().pid()));
    Files.delete(hold);
    eventually(() -> !workers.getFirst().isAlive() && pages().size() > STREAMS / 10);
    master.process().kill();
    eventually(() -> isDrained("orders/"));

    List<Page> faulty = pages();
    assertThat(faulty).hasSizeBetween(STREAMS + 1, STREAMS + workers.size());
    assertThat(faulty).map(Page::events).containsOnly(events(10, 20));
    assertThat(eventsByStream(faulty)).hasSize(STREAMS);
    assertThat(workers.subList(1, 3)).allMatch(ReplogProcess::isAlive);
  }

  private ReplogProcess worker(String prefix, String lease, String urls, String script) {
    String line =
        "stream work %s --reader pool --lease %s --url %s -- sh -c".formatted(prefix, lease, urls);
    List<String> arguments = new ArrayList<>(List.of(line.split(" ", -1)));
    arguments.addAll(List.of(script, directory.toString()));
    ReplogProcess worker =
        PROCESSES.add("worker", ReplogProcess.SMALL, arguments, Map.of("LC_ALL", "C.UTF-8"));
    worker.start();
    return worker;
  }

  private static void appendToEach(int from, int to) throws Exception {
    List<Callable<String>> appends = new ArrayList<>();
    for (int i = 0; i < STREAMS; i++) {
      NamedStream stream = client.stream("orders/" + i);
      appends.add(
          () -> {
            if (from == 0) {
              stream.create(JSON);
            }
            return stream.append(JSON, events(from, to).toString().getBytes(UTF_8));
          });
    }
    try (var writers = Executors.newFixedThreadPool(16)) {
      for (var append : writers.invokeAll(appends)) {
        append.get();
      }
    }
  }

  private static List<Integer> events(int from, int to) {
    return IntStream.range(from, to).boxed().toList();
  }

  private static boolean isDrained(String prefix) throws ClientException {
    List<ListedStream> streams = new ArrayList<>();
    client.streams(prefix, streams::add);
    return streams.stream()
        .allMatch(one -> one.readers().stream().anyMatch(reader -> reader.lag() == 0));
  }

  private List<Page> pages() throws IOException {
    String text = Files.readString(directory.resolve("done"));
    return text.substring(0, text.lastIndexOf('\n') + 1)
        .lines()
        .map(line -> line.split(" ", -1))
        .map(
            words ->
                new Page(
                    words[0], words[1], Stream.of(words).skip(2).map(Integer::valueOf).toList()))
        .toList();
  }

  private static List<List<Integer>> eventsByStream(List<Page> pages) {
    return pages.stream().collect(groupingBy(Page::stream)).values().stream()
        .map(ofOne -> ofOne.stream().flatMap(page -> page.events().stream()).toList())
        .toList();
  }

  private static void eventually(Callable<Boolean> condition) {
    await().atMost(Duration.ofMinutes(4)).pollInterval(Duration.ofMillis(500)).until(condition);
  }
}
