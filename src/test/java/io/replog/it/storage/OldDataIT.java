package io.replog.it.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Answer;
import io.replog.it.harness.EventStream;
import io.replog.it.harness.FailingDisks;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.IntFunction;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The master's disk holds every read of old data, while 16 clients replay on each route. */
@Tag("slow")
class OldDataIT {
  private static final int REPLAYS = 16;
  private static final String STREAMS = "/v1/stream/";
  private static final String SWITCH = "REPLOG_COMPACTION_ENABLED";
  private static final String LONG = "l".repeat(200_000);
  private static final Duration TO_HAPPEN = Duration.ofMinutes(1);

  @TempDir Path classes;
  @RegisterExtension final Processes processes = Processes.ofOneTest();
  private NodeApi api;
  private boolean takesCuts = true;

  /** Messages and streams of one age. */
  private record Data(
      String age, long first, long inLongFrame, String cursor, String offset, String cut) {}

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void everythingThatNeedsNoOldDataFinishesMeanwhile(boolean isCompacted) throws Exception {
    TestCluster cluster =
        TestCluster.with(processes)
            .secondaries(1)
            .jvm(FailingDisks.jvm(classes))
            // with over 16 segments, compaction would move the old data out of the held files
            .setting("REPLOG_SEGMENT_SIZE", isCompacted ? "1MiB" : "4MiB")
            .setting(SWITCH, "true")
            .setting("REPLOG_DEDUPLICATION_WINDOW_ENTRIES", "10")
            .make()
            .start();
    api = cluster.api();
    Data old = write("old");
    if (isCompacted) {
      compact();
      // a further step would replace the files that the clients wait for
      cluster.master().process().stop();
      cluster.master().process().setVariable(SWITCH, "false");
      cluster.master().start();
      cluster.awaitWhole();
      takesCuts = false;
    }
    Path directory = cluster.master().data();
    List<String> oldFiles = filesOf(directory);
    for (int i = 0; i < 20; i++) {
      api.append("f".repeat(1_000_000)).expect(201);
    }
    Map<String, IntFunction<Answer>> replays = reads(old);
    replays.put("time", _ -> api.get("/messages?limit=1&sparse=true&since=2001-01-01T00:00:00Z"));
    replays.put("last messages", _ -> api.get("/messages?show=messages&last=1000&limit=1"));
    if (isCompacted) {
      replays.remove("frames");
      String catalog = api.get("/kept").expect(200).json().text("catalog");
      replays.put("kept file", _ -> api.get("/kept/" + catalog));
    }

    Path holds =
        Files.write(directory.resolveSibling(directory.getFileName() + "-holds"), oldFiles);
    try (var clients = Executors.newVirtualThreadPerTaskExecutor()) {
      Map<String, Future<Answer>> held = new LinkedHashMap<>();
      try {
        for (int i = 0; i < REPLAYS; i++) {
          int client = i;
          replays.forEach(
              (name, read) ->
                  held.put(name + " " + client, clients.submit(() -> read.apply(client))));
        }
        useNewData();
        assertThat(held).allSatisfy((name, answer) -> assertThat(answer).as(name).isNotDone());
      } finally {
        Files.writeString(holds, "");
      }
      for (var replay : held.entrySet()) {
        assertSucceeds(replay.getKey(), replay.getValue().get());
      }
    }
  }

  private void useNewData() throws IOException, InterruptedException {
    send("PUT", STREAMS + "live", "").expect(201);
    long last = api.get("/cluster").expect(200).json().number("lastSequence");
    try (var messages = EventStream.open(api, "/messages?from=" + (last + 1));
        var events = EventStream.open(api, STREAMS + "live?live=sse&offset=now")) {
      reads(write("new")).forEach((name, read) -> assertSucceeds(name, read.apply(0)));
      assertThat(messages.next().data()).contains("first new");
      assertThat(events.next().name()).isEqualTo("control");
      send("POST", STREAMS + "live", "event").expect(204);
      assertThat(events.next().data()).isEqualTo("event");
    }
    String end = offsetOf(send("HEAD", STREAMS + "old/short", ""));
    send("POST", STREAMS + "old/short", "new end").expect(204);
    assertThat(api.get(STREAMS + "old/short?offset=" + end).body()).isEqualTo("new end");
    for (String path :
        List.of(
            "/messages?last=1&show=messages",
            "/v1/streams",
            "/v1/pools",
            "/cluster",
            "/prometheus",
            "/health/readiness")) {
      api.get(path).expect(200);
    }
  }

  /** Returns one request for each way to read the log. The argument numbers the client. */
  private Map<String, IntFunction<Answer>> reads(Data data) {
    String list = "/messages?limit=1&from=" + data.first();
    String name = data.age() + "/short";
    Map<String, IntFunction<Answer>> reads = new LinkedHashMap<>();
    reads.put("list", _ -> api.get(list));
    reads.put("lines", _ -> api.get(list, "Accept", "application/x-ndjson"));
    reads.put("tail", _ -> api.get(list, "Accept", "text/event-stream"));
    reads.put("only messages", _ -> api.get(list + "&show=messages"));
    reads.put("cursor", _ -> api.get("/messages?limit=1&after=" + data.cursor()));
    reads.put("entry", _ -> api.get("/messages/" + data.first()));
    reads.put("long entry", _ -> api.get("/messages/" + data.inLongFrame()));
    reads.put("hash", _ -> api.get("/hash/" + data.inLongFrame()));
    reads.put("receipt", _ -> api.get("/messages/" + data.first() + "/receipt"));
    reads.put("frames", _ -> api.get("/frames?from=" + data.first() + "&upTo=" + data.first()));
    reads.put("stream", _ -> api.get(STREAMS + name));
    reads.put("long append", _ -> api.get(STREAMS + data.age() + "/long"));
    reads.put(
        "long poll", _ -> api.get(STREAMS + name + "?live=long-poll&offset=" + data.offset()));
    reads.put("events", _ -> api.get(STREAMS + data.age() + "/long?live=sse&offset=-1"));
    reads.put("poll", _ -> api.post("/v1/poll", "{\"streams\":{\"" + name + "\":\"-1\"}}"));
    reads.put("claim", i -> send("POST", "/v1/claims/worker" + i + "?prefix=" + name, ""));
    reads.put("position", i -> send("PUT", "/v1/readers/reader" + i + "/" + name, data.offset()));
    if (takesCuts) {
      reads.put("cut", _ -> send("PUT", "/v1/starts/" + data.age() + "/cut", data.cut()));
    }
    reads.put(
        "fork",
        i ->
            send(
                "PUT",
                STREAMS + "fork/" + data.age() + i,
                "",
                "Stream-Forked-From",
                STREAMS + name,
                "Stream-Fork-Offset",
                data.offset()));
    return reads;
  }

  private static void assertSucceeds(String name, Answer answer) {
    if (name.startsWith("receipt")) { // the node reads the entry before it looks for its keys
      assertThat(answer.expect(400).body()).contains("no receipts");
    } else {
      assertThat(answer.status()).as("%s: %s", name, answer).isBetween(200, 204);
    }
  }

  private Data write(String age) {
    long first = api.append("first " + age).expect(201).sequence();
    long inLongFrame = api.append(LONG).expect(201).sequence();
    String offset = writeTwo(age + "/short");
    String cut = writeTwo(age + "/cut");
    send("PUT", STREAMS + age + "/long", LONG, "Stream-Closed", "true").expect(201);
    String cursor = api.get("/messages?limit=1&from=" + first).json().text("cursor");
    return new Data(age, first, inLongFrame, cursor, offset, cut);
  }

  /** Returns the offset between the two appends. */
  private String writeTwo(String stream) {
    String offset = offsetOf(send("PUT", STREAMS + stream, "a").expect(201));
    send("POST", STREAMS + stream, "b").expect(204);
    return offset;
  }

  private void compact() {
    long last = api.lastSequence();
    Wait.until(
        "compaction passes the data",
        TO_HAPPEN,
        () -> {
          assertThat(LongLivedData.waste(api)).isEqualTo(201);
          return api.get("/frames?from=" + last).status() == 404
              && api.get("/frames?from=1").status() == 404;
        });
  }

  private static List<String> filesOf(Path directory) throws IOException {
    try (Stream<Path> files = Files.walk(directory)) {
      return files
          .map(file -> directory.relativize(file).toString())
          .filter(path -> path.startsWith("log/") || path.startsWith("kept/"))
          .toList();
    }
  }

  private static String offsetOf(Answer answer) {
    return answer.header("Stream-Next-Offset").orElseThrow();
  }

  private Answer send(String method, String path, String body, String... headers) {
    return api.send(method, path, "text/plain", body.getBytes(UTF_8), headers);
  }
}
