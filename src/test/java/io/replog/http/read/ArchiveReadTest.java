package io.replog.http.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveException;
import io.replog.archive.ArchivedCluster;
import io.replog.archive.Archiver;
import io.replog.archive.MemoryStore;
import io.replog.cli.Commands;
import io.replog.core.Cursor;
import io.replog.core.LogStart;
import io.replog.core.NodeState;
import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import io.replog.storage.kept.Catalog;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Reads of entries that only the archive has. The local log begins with entry 7. */
class ArchiveReadTest {
  private static final String LINES = "application/x-ndjson";
  private static final String EVENTS = "text/event-stream";

  @AutoClose private final Api api = Api.start();
  private final MemoryStore store = new MemoryStore();
  private final Archive archive =
      new Archive(
          new Archive.Options("memory", store, Duration.ZERO, 65_536, Runnable::run),
          api.node.log(),
          () -> NodeState.formatted("master-0", FakeNode.CLUSTER).withCluster(FakeNode.CLUSTER));
  private final Archiver archiver =
      archive.lead(1, api.node.archiveNote(), api.node.kept().directory());

  @CommandLine.Command(name = "replog")
  static final class Top {}

  @BeforeEach
  void fill() {
    api.node.requireArchive(archive);
    api.node.appendWithKey("a", "key");
    api.node.append("b", "c", "d");
    api.node.append("e".repeat(600_000));
    api.node.append("f");
    archiver.tick(6, 0, 0);
  }

  @Test
  void answersAsTheLocalLogDidAndAsksTheStoreOnlyOnItsOwnThreads() {
    Cursor inBatch = Cursor.of(2, api.node.log().hashAt(2).orElseThrow());
    long time = api.node.log().entryAt(5).orElseThrow().timestamp();
    Supplier<List<String>> answers =
        () -> {
          List<Api.Answer> all = new ArrayList<>();
          for (String start :
              List.of(
                  "from=1", "from=3", "from=5", "after=" + inBatch, "since=0", "since=" + time)) {
            Stream.of("application/json", LINES, EVENTS)
                .forEach(type -> all.add(api.get("/messages?limit=2&" + start, "Accept", type)));
          }
          Stream.of("/messages/1", "/messages/3", "/messages/5", "/hash/0", "/hash/3")
              .forEach(path -> all.add(api.get(path)));
          assertThat(all).extracting(Api.Answer::status).containsOnly(200);
          return all.stream().map(answer -> answer.body().replaceAll("(?m)^:.*\n\n", "")).toList();
        };
    List<String> local = answers.get();
    trimLocalLog();
    Set<String> threads = ConcurrentHashMap.newKeySet();
    store.beforeRequest = () -> threads.add(Thread.currentThread().getName());

    assertThat(answers.get()).isEqualTo(local);
    assertThat(threads).isNotEmpty().allMatch(name -> name.startsWith("archive-"));
    assertThat(api.get("/messages?from=1", "Accept", LINES).body()).hasLineCount(6);
    api.node.append("g");
    assertThat(api.get("/messages?from=6").body()).contains("[\"f\",\"g\"]");
    assertThat(api.get("/messages?from=1&limit=7", "Accept", EVENTS).body())
        .contains("\"a\"", "\"g\"");
    assertThat(api.get("/messages").json()).containsEntry("from", 7);
    assertThat(api.get("/messages?after=" + Cursor.of(2, api.node.log().lastHash())).status())
        .isEqualTo(409);
  }

  @Test
  void anOutageIs503AndATrimIs410() {
    archiver.trim(3, _ -> {}, Assertions::fail);
    trimLocalLog();
    List<String> paths = List.of("/messages?from=2", "/messages?since=0", "/messages/2", "/hash/1");
    store.beforeRequest =
        () -> {
          throw new ArchiveException("the store is down");
        };
    for (String path : paths) {
      assertThat(api.get(path).json())
          .as(path)
          .containsEntry("status", 503)
          .containsEntry("detail", "the store is down");
    }
    api.node.append("g");
    assertThat(api.get("/messages?from=7").status()).isEqualTo(200);
    archiver.tick(7, 0, 0);
    archiver.tick(7, 1_000_000_000, 0);
    assertThat(api.get("/cluster").body())
        .contains("\"archivedSequence\":6,\"lagMs\":1000,\"lastError\":\"the store is down\"");
    assertThat(api.get("/prometheus").body()).containsPattern("replog_archive_lag_seconds\\S* 1.0");

    store.beforeRequest = () -> {};
    for (String path : paths) {
      assertThat(api.get(path).json())
          .as(path)
          .containsEntry("status", 410)
          .containsEntry("firstSequence", 3);
    }
    assertThat(api.get("/messages?from=3&limit=1").body()).contains("[\"c\"]");
  }

  @Test
  void aGapNamesTheEntryAfterItWhereAnExportCanBegin() {
    String hash = api.get("/hash/4").body();
    trimLocalLog();
    store.objects.keySet().removeIf(key -> key.matches(".*/(pack|tail)/0+4-.*"));

    for (String path : List.of("/messages?from=1", "/messages/4", "/hash/2")) {
      assertThat(api.get(path).json())
          .as(path)
          .containsEntry("status", 503)
          .containsEntry("afterGap", 5);
    }
    assertThat(api.get("/hash/4").body()).isEqualTo(hash);
    assertThat(api.get("/messages?from=5", "Accept", LINES).body()).hasLineCount(2);
  }

  @Test
  void anAcceptedGapIsFinalAndHidesNoOtherEntry() {
    long last = api.node.log().lastTimestamp();
    trimLocalLog();
    MemoryStore whole = store.copy();
    store.objects.keySet().removeIf(key -> key.matches(".*/(pack|tail)/0+4-.*"));
    acceptGaps();

    for (String path :
        List.of("/messages?from=1", "/messages?since=0", "/messages/4", "/hash/0", "/hash/2")) {
      Api.Answer answer = api.get(path);
      assertThat(answer.problem()).as(path).isEqualTo("trimmed");
      assertThat(answer.json())
          .containsEntry("status", 410)
          .containsEntry("afterGap", 5)
          .containsEntry("firstSequence", 5);
      assertThat(answer.response().headers().firstValue("Retry-After")).isEmpty();
    }
    assertThat(api.get("/messages?from=1", "Accept", EVENTS, "Cache-Control", "no-cache").status())
        .isEqualTo(410);
    assertThat(api.get("/messages?since=" + last).json()).containsEntry("messages", List.of("f"));

    store.resetTo(whole);
    assertThat(api.get("/messages/4").status()).isEqualTo(200);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anExportKeepsWhatPrecedesAGapAndItsHintLeadsToTheRest(
      boolean isAccepted, @TempDir Path directory) throws IOException {
    trimLocalLog();
    api.node.append("g".repeat(35).split("")); // the fake's /cluster reports 41 as committed
    store.objects.keySet().removeIf(key -> key.matches(".*/(pack|tail)/0+5-.*"));
    if (isAccepted) {
      acceptGaps();
    }
    StringWriter err = new StringWriter();
    CommandLine replog =
        Commands.commandLine(new Top(), (_, _) -> 0).setErr(new PrintWriter(err, true));
    String url = "--url=http://127.0.0.1:" + api.port();
    Path before = directory.resolve("before");
    Path after = directory.resolve("after");

    assertThat(replog.execute("export", url, "--file=" + before)).isEqualTo(1);
    assertThat(err.toString()).contains("--from 6");
    assertThat(Files.readAllLines(before)).hasSize(4);
    assertThat(replog.execute("export", url, "--file=" + after, "--from=6")).as("%s", err).isZero();
    assertThat(Files.readAllLines(after)).hasSize(36);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void anExportOfACompactedLogPassesAGapOrAnOutage(boolean isOutage, @TempDir Path directory)
      throws IOException {
    LogStart start = new LogStart(5, api.node.log().hashAt(4).orElseThrow(), 1, 1);
    trimLocalLog();
    api.node.append("g");
    Catalog catalog = new Catalog(5, api.node.log().start(), start, 5, 0, List.of());
    api.node.kept().directory().save(catalog);
    api.node.kept().publish(catalog);
    assertThat(api.get("/kept").json()).containsEntry("wholeFrom", 1);
    if (isOutage) {
      store.beforeRequest =
          () -> {
            throw new ArchiveException("the store is down");
          };
    } else {
      store.objects.keySet().removeIf(key -> key.matches(".*/(pack|tail)/0+5-.*"));
      acceptGaps();
    }
    StringWriter err = new StringWriter();
    CommandLine replog =
        Commands.commandLine(new Top(), (_, _) -> 0).setErr(new PrintWriter(err, true));
    String url = "--url=http://127.0.0.1:" + api.port();
    Path file = directory.resolve("export");

    assertThat(replog.execute("export", url, "--file=" + file)).isEqualTo(1);
    assertThat(err.toString()).contains(isOutage ? "the store is down" : "a gap", "--from 5");
    assertThat(replog.execute("export", url, "--file=" + file, "--from=5")).as("%s", err).isZero();
    assertThat(Files.readString(file)).contains("\"logFrom\":7", "\"g\"");

    store.beforeRequest = () -> {};
    archiver.trim(6, _ -> {}, Assertions::fail);
    Files.delete(file);
    assertThat(replog.execute("export", url, "--file=" + file)).as("%s", err).isZero();
  }

  @Test
  void aConflictNamesTheFirstSequenceThatTheNodeServes() {
    archiver.trim(3, _ -> {}, Assertions::fail);
    trimLocalLog();
    api.node.append("g");
    for (long sequence : List.of(4, 7)) {
      assertThat(api.get("/messages?after=" + new Cursor(sequence, 0)).json())
          .containsEntry("status", 409)
          .containsEntry("firstSequence", 3);
    }
  }

  @Test
  void noCacheMayKeepAReadOrAProblem() {
    archiver.trim(3, _ -> {}, Assertions::fail);
    trimLocalLog();
    api.node.append("g");
    for (String path :
        List.of(
            "/messages",
            "/messages/4",
            "/hash/7",
            "/frames?from=7",
            "/messages/1",
            "/messages/9",
            "/none")) {
      assertThat(api.get(path).response().headers().allValues("Cache-Control"))
          .as(path)
          .containsExactly("no-store");
    }
  }

  @Test
  void aNodeWithoutTheSettingDoesNotCallArchivedEntriesTrimmed() {
    Cursor cursor = Cursor.of(2, api.node.log().hashAt(2).orElseThrow());
    trimLocalLog();
    api.node.requireArchive(null);
    for (String path :
        List.of(
            "/messages?from=2",
            "/messages?since=0",
            "/messages?after=" + cursor,
            "/messages/2",
            "/hash/1")) {
      for (String type : List.of("application/json", EVENTS + ", " + LINES)) {
        Api.Answer answer = api.get(path, "Accept", type + ", */*");
        assertThat(answer.problem()).as(path).isEqualTo("archive-unavailable");
        assertThat(answer.body()).contains("replog.archive.url");
      }
    }
  }

  @Test
  void lastCountsBackFromWhatTheConcernShowsAndIntoTheArchive() {
    archiver.trim(3, _ -> {}, Assertions::fail);
    trimLocalLog();
    api.node.append("g");
    api.node.appendUncommitted("h");

    assertThat(api.get("/messages?last=3").json())
        .containsEntry("messages", List.of("f", "g", "h"));
    assertThat(api.get("/messages?last=1&concern=linearizable").body()).contains("[\"g\"]");
    assertThat(api.get("/messages?last=99&limit=1").json()).containsEntry("from", 3);
    assertThat(api.get("/messages?last=0&wait=1").json())
        .containsEntry("from", 9)
        .containsEntry("messages", List.of());
    assertThat(api.get("/messages?last=1", "Accept", LINES).body()).hasLineCount(1);
    assertThat(api.get("/messages?last=2&limit=1", "Accept", EVENTS).body()).contains("\"g\"");
    assertThat(api.get("/messages?last=2&limit=1", "Accept", EVENTS, "Last-Event-ID", "7").body())
        .contains("\"h\"");
    assertThat(api.get("/messages?last=2&from=7").body()).contains("400", "only one of");
  }

  private void acceptGaps() {
    var era = new ArchivedCluster(store, null).era(null);
    era.gaps().forEach(era.log()::accept);
  }

  private void trimLocalLog() {
    long timestamp = api.node.log().lastTimestamp();
    api.node.log().restartAt(new LogStart(7, api.node.log().lastHash(), 1, timestamp));
  }
}
