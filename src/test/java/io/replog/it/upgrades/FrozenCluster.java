package io.replog.it.upgrades;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Answer;
import io.replog.it.harness.Json;
import io.replog.it.harness.LongLivedData;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.io.InputStream;
import java.net.http.HttpResponse;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The files of a cluster that {@code src/build/freeze-data} has saved, and the checks that a node
 * serves them as the program that wrote them did.
 *
 * @param expected the responses of that program
 */
record FrozenCluster(Path directory, Json expected) {
  private static final String[] ALL_FIELDS = {
    "sequence", "epoch", "timestamp", "message", "key", "hash", "cursor"
  };

  static FrozenCluster unpack(Path fixture, Path directory) throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(fixture);
        Stream<Path> files = Files.walk(zip.getPath(""))) {
      for (Path file : files.toList()) {
        Files.copy(file, directory.resolve(file.toString()));
      }
    }
    return new FrozenCluster(
        directory, Json.parse(Files.readString(directory.resolve("expected.json"))));
  }

  /** Returns whether the program could store this kind of data, such as {@code archive}. */
  boolean has(String kind) {
    return expected.strings("kinds").contains(kind);
  }

  Path export() {
    return directory.resolve("export.ndjson");
  }

  private long firstSequence() {
    return expected.list("entries").getFirst().number("sequence");
  }

  long lastSequence() {
    return expected.list("entries").getLast().number("sequence");
  }

  /** Compares all entries, also those of streams, with their hashes, timestamps and keys. */
  void assertEntries(NodeApi node) {
    assertEqual(
        entries(node, firstSequence(), lastSequence()), expected.list("entries"), ALL_FIELDS);
  }

  /** Compares the messages in the same way. Compaction may have dropped the other entries. */
  void assertMessages(NodeApi node) {
    assertEqual(
        messages(entries(node, firstSequence(), lastSequence())),
        messages(expected.list("entries")),
        ALL_FIELDS);
  }

  /**
   * An import keeps the texts and keys of messages, but no sequence, hash or timestamp. The export
   * of {@code e0fade96} begins with the oldest entry on the disk, and omits those in the archive.
   */
  void assertImportedMessages(NodeApi node) throws IOException {
    long first;
    try (Stream<Json> lines = Files.lines(export()).map(Json::parse)) {
      first =
          lines.filter(line -> line.has("sequence")).findFirst().orElseThrow().number("sequence");
    }
    List<Json> exported =
        expected.list("entries").stream().filter(one -> one.number("sequence") >= first).toList();
    assertEqual(messages(entries(node, 1, Long.MAX_VALUE)), messages(exported), "message", "key");
  }

  /**
   * A node that has just started knows only from its catalog that this reader has missed nothing.
   */
  void assertPassesGivenUpEntries(NodeApi node) {
    if (expected.has("givenUpCursor")) {
      String path = "/messages?limit=1&after=" + expected.text("givenUpCursor");
      Json next =
          Json.parse(
              LongLivedData.read(node, path, "Accept", "application/x-ndjson").expect(200).body());
      assertThat(next.number("sequence")).isEqualTo(firstSequence());
    }
  }

  /** Compares the streams and the readers' positions, with their offsets and settings. */
  void assertStreams(NodeApi node) {
    for (Json read : expected.list("reads")) {
      String what = "%s %s of %s".formatted(read.text("method"), read.text("path"), node.url());
      Wait.until(what + " is not 503", NodeApi.LONGEST, () -> compareUnless503(node, read, what));
    }
  }

  /** Sends the request once. Returns false for 503, and fails unless any other answer is right. */
  private static boolean compareUnless503(NodeApi node, Json read, String what) throws IOException {
    HttpResponse<?> response;
    String body = "";
    boolean isHead = read.text("method").equals("HEAD");
    if (isHead) {
      response = node.send("HEAD", read.text("path"), "", new byte[0]).response();
    } else {
      HttpResponse<InputStream> opened = node.open(read.text("path"));
      try (InputStream bytes = opened.body()) {
        body = new String(bytes.readAllBytes(), ISO_8859_1);
      }
      response = opened;
    }
    if (response.statusCode() == 503) {
      return false;
    }
    String shown = what + " -> " + body.substring(0, Math.min(body.length(), 500));
    assertThat(response.statusCode()).as("status of %s", shown).isEqualTo(read.number("status"));
    if (!isHead && read.has("body")) {
      assertThat(body.equals(read.text("body"))).as("%s has the body of %s", shown, read).isTrue();
    }
    if (read.has("headers")) {
      for (var header : read.at("headers").node().entries()) {
        assertThat(response.headers().firstValue(header.getKey()))
            .as("%s of %s", header.getKey(), shown)
            .contains(header.getValue().getStringValue());
      }
    }
    return true;
  }

  /** Compares the state and the attempts of each job that fails or waits. */
  void assertJobs(NodeApi master) {
    for (Json job : has("jobs") ? expected.list("jobs") : List.<Json>of()) {
      String path =
          "/v1/pools/worker?prefix=%s&state=%s".formatted(job.text("name"), job.text("state"));
      assertEqual(
          LongLivedData.read(master, path).expect(200).json().list("behind"),
          List.of(job),
          "name",
          "state",
          "attempt");
    }
  }

  /** The master must recognize each repetition of an append with a key or of a producer. */
  void assertRepetitions(NodeApi master) {
    for (Json key : expected.list("keys")) {
      // a new master rejects a key until it has read those of the kept files
      Wait.until("the master takes " + key, TestNode.TO_START, () -> repeat(master, key) != 503);
      Answer answer = master.post("/messages", key.text("body"), keyHeader(key)).expect(201);
      assertThat(answer.json().number(key.text("field"))).isEqualTo(key.number("sequence"));
    }
    for (Json producer : expected.list("producers")) {
      produce(master, producer, producer.number("seq")).expect(204);
    }
  }

  /** Lets each producer append its next number, which changes the streams of the fixture. */
  void continueProducers(NodeApi master) {
    for (Json producer : expected.list("producers")) {
      String before = master.get(producer.text("path")).expect(200).body();
      long next = producer.number("seq") + 1;
      produce(master, producer, next).expect(200);
      assertThat(master.get(producer.text("path")).expect(200).body()).isEqualTo(before + next);
    }
  }

  private static List<Json> entries(NodeApi node, long first, long last) {
    String path = "/messages?show=entries&sparse=true&from=" + first;
    return LongLivedData.read(node, path, "Accept", "application/x-ndjson")
        .expect(200)
        .body()
        .lines()
        .map(Json::parse)
        .filter(entry -> entry.number("sequence") <= last)
        .toList();
  }

  /** The entries of streams and of compaction begin with the record separator. */
  private static List<Json> messages(List<Json> entries) {
    return entries.stream().filter(entry -> !entry.text("message").startsWith("\036")).toList();
  }

  /** Compares those of the fields that the old program served. A failure shortens long texts. */
  private static void assertEqual(List<Json> served, List<Json> frozen, String... fields) {
    for (int i = 0; i < Math.min(served.size(), frozen.size()); i++) {
      for (String field : Stream.of(fields).filter(frozen.get(i)::has).toList()) {
        Object value = served.get(i).at(field).node().getValue();
        assertThat(value.equals(frozen.get(i).at(field).node().getValue()))
            .as("%s has the %s of %s", served.get(i), field, frozen.get(i))
            .isTrue();
      }
    }
    assertThat(served.size()).as("the number of entries").isEqualTo(frozen.size()).isPositive();
  }

  private static int repeat(NodeApi master, Json key) {
    return master.post("/messages", key.text("body"), keyHeader(key)).status();
  }

  private static String[] keyHeader(Json key) {
    return new String[] {"Idempotency-Key", key.text("key")};
  }

  private static Answer produce(NodeApi master, Json producer, long number) {
    String[] headers = {
      "Producer-Id", producer.text("id"),
      "Producer-Epoch", "" + producer.number("epoch"),
      "Producer-Seq", "" + number
    };
    byte[] body = ("" + number).getBytes(UTF_8);
    return master.send("POST", producer.text("path"), "text/plain", body, headers);
  }
}
