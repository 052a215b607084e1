package io.replog.it.harness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Streams, forks, a position, a producer and messages between deleted streams, and their checks.
 */
public final class LongLivedData {
  private static final Duration TO_HAPPEN = Duration.ofMinutes(1);
  private static final String STREAMS = "/v1/stream/";
  private static final String POSITION = "/v1/readers/mailer/orders";

  private final List<String> messages = new ArrayList<>();
  private final Map<String, Answer> pages = new LinkedHashMap<>();
  private final String position;

  /** Writes the data. Only the stream {@code growing} and the messages change later. */
  public LongLivedData(NodeApi master) {
    position =
        write(master, "PUT", "orders", "a").expect(201).header("Stream-Next-Offset").orElseThrow();
    master.send("PUT", POSITION, "text/plain", position.getBytes(UTF_8)).expect(204);
    write(master, "PUT", "growing", "").expect(201);
    write(master, "PUT", "source", "inherited").expect(201);
    grow(master, "all");
    write(master, "POST", "orders", "b").expect(204);
    write(master, "PUT", "fork", "", "Stream-Forked-From", STREAMS + "orders").expect(201);
    write(master, "PUT", "heir", "", "Stream-Forked-From", STREAMS + "source").expect(201);
    write(master, "DELETE", "source", "").expect(204);
    String inParts = "f".repeat(1_200_000);
    write(master, "PUT", "large", inParts).expect(201);
    write(master, "POST", "fork", "f").expect(204);
    assertThat(waste(master)).isEqualTo(201);
    write(master, "POST", "orders", "c").expect(204);
    grow(master, "all");
    notePage(master, "orders", "-1", "abc");
    notePage(master, "orders", position, "bc");
    notePage(master, "fork", "-1", "abf");
    notePage(master, "large", "-1", inParts);
    notePage(master, "heir", "-1", "inherited");
  }

  /** Creates a stream of 200 KB and deletes it. Returns the status of the creation. */
  public static int waste(NodeApi master) {
    int status = write(master, "PUT", "brief", "x".repeat(200_000)).status();
    if (status == 201) {
      write(master, "DELETE", "brief", "").expect(204);
    }
    return status;
  }

  /** Checks that the master knows the producer, appends, and lets compaction pass all the data. */
  public void growAndCompact(NodeApi master) {
    growAndCompact(master, "all");
  }

  public void growAndCompact(NodeApi master, String writeConcern) {
    produce(master, messages.size() - 1).expect(204);
    grow(master, writeConcern);
    long last = master.lastSequence();
    for (int i = 0; i < 20; i++) {
      Wait.until("the disks have room", TO_HAPPEN, () -> waste(master) == 201);
    }
    Wait.untilAsserted(
        "compaction passes entry " + last,
        TO_HAPPEN,
        () -> {
          Json compaction = master.cluster().at("compaction");
          assertThat(compaction.has("boundary") && compaction.number("boundary") > last)
              .as("%s", compaction)
              .isTrue();
        });
  }

  /** A node that still fetches files may answer 503, but its first other answer must be right. */
  public void assertServedBy(NodeApi node) {
    pages.forEach(
        (path, expected) -> {
          Answer page = read(node, path).expect(200);
          assertThat(page.body().equals(expected.body())).as("%s", page).isTrue();
          for (String name : List.of("ETag", "Stream-Next-Offset", "Stream-Up-To-Date")) {
            assertThat(page.header(name))
                .as("%s of %s", name, path)
                .isEqualTo(expected.header(name));
          }
        });
    assertThat(read(node, STREAMS + "growing").expect(200).body())
        .isEqualTo(String.join("", messages));
    assertThat(read(node, POSITION).expect(200).body().strip()).isEqualTo(position);
    read(node, STREAMS + "source").expect(410);
    read(node, STREAMS + "brief").expect(404);
    assertThat(read(node, "/messages?sparse=true").expect(200).json().strings("messages"))
        .filteredOn(message -> message.startsWith("message "))
        .isEqualTo(messages);
  }

  /** A returning node may send data before it can confirm it, but that data must be right. */
  public void awaitConfirmedReads(NodeApi node) {
    pages.forEach(
        (path, expected) ->
            Wait.until(
                "the node confirms " + path,
                TO_HAPPEN,
                () -> {
                  Answer page = read(node, path).expect(200);
                  assertThat(page.body().equals(expected.body())).as("%s", page).isTrue();
                  assertThat(page.header("Stream-Next-Offset"))
                      .isEqualTo(expected.header("Stream-Next-Offset"));
                  return page.header("Stream-Up-To-Date").isPresent();
                }));
  }

  private void grow(NodeApi master, String writeConcern) {
    String message = "message " + messages.size();
    produce(master, messages.size()).expect(200);
    master.append(Append.of(message).w(writeConcern)).expect(201);
    messages.add(message);
  }

  private void notePage(NodeApi master, String name, String from, String content) {
    String path = STREAMS + name + "?offset=" + from;
    Answer page = read(master, path).expect(200);
    assertThat(page.body()).isEqualTo(content);
    assertThat(page.header("ETag")).isPresent();
    pages.put(path, page);
  }

  /** Returns the first answer of a node that is not 503. */
  public static Answer read(NodeApi node, String path, String... headers) {
    Answer[] answer = new Answer[1];
    Wait.untilAsserted(
        "the node serves " + path,
        TO_HAPPEN,
        () -> {
          answer[0] = node.get(path, headers);
          assertThat(answer[0].status()).as("%s", answer[0]).isNotEqualTo(503);
        });
    return answer[0];
  }

  private static Answer produce(NodeApi master, int number) {
    return write(
        master,
        "POST",
        "growing",
        "message " + number,
        "Producer-Id",
        "p",
        "Producer-Epoch",
        "0",
        "Producer-Seq",
        "" + number);
  }

  private static Answer write(
      NodeApi master, String method, String name, String body, String... headers) {
    return master.send(method, STREAMS + name, "text/plain", body.getBytes(UTF_8), headers);
  }
}
