package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.core.stream.StreamSettings;
import io.replog.http.follow.TailStreams;
import io.replog.http.harness.Api;
import io.replog.http.harness.ScriptedStreams;
import io.replog.node.api.MasterApi.ReadPermit;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.http.HttpRequest.BodyPublishers;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The watch of a prefix over HTTP. */
@Timeout(60)
class WatchTest {
  private static final String PATH = "/v1/streams?live=sse&prefix=";

  @AutoClose private final Api api = Api.start();
  private final ScriptedStreams streams = new ScriptedStreams(api.node);

  @Test
  void sendsTheListAndThenEachChangeUnderItsPrefix() throws Exception {
    streams.create("a/\"1\n", new StreamSettings("text/plain", 60L, null, false, null));
    String end = streams.append("a/\"1\n", "ab");
    streams.create("ab/1", "text/plain");

    try (BufferedReader events = watch("a/")) {
      assertThat(next(events))
          .isEqualTo(
              """
              stream {"name":"a/\\"1\\n","contentType":"text/plain","appends":1,"bytes":2,\
              "offset":"%s","closed":false,"ttlSeconds":60,"id":"00000001"}\
              """
                  .formatted(end));
      assertThat(next(events)).isEqualTo("synced {}");
      streams.append("ab/1", "other prefix");
      streams.store("a/\"1\n", "mailer", end);
      streams.create("a/b/2", "text/plain");
      assertThat(next(events)).startsWith("stream").contains("a/b/2", "\"appends\":0");
      String appended = streams.append("a/b/2", "x");
      assertThat(next(events)).contains(appended);
      streams.close("a/b/2");
      assertThat(next(events)).contains("\"closed\":true");
      streams.delete("a/b/2");
      assertThat(next(events)).isEqualTo("deleted {\"name\":\"a/b/2\"}");
      assertThat(streams.renewed).isEmpty();
      assertThat(streams.followed).hasValue(1);
    }
    await().until(() -> streams.followed.get() == 0);
  }

  @Test
  void aLongListComesWholeAndAResetEndsTheWatch() throws Exception {
    List<String> names = IntStream.range(1000, 1500).mapToObj(i -> "s" + i).toList();
    names.forEach(name -> streams.create(name, "text/plain"));

    try (BufferedReader events = watch("")) {
      List<Object> listed = new ArrayList<>();
      for (String event = next(events); event.startsWith("stream"); event = next(events)) {
        listed.add(Api.json(event.substring("stream".length())).get("name"));
      }
      assertThat(listed).isEqualTo(names);
      streams.reset();
      assertThat(next(events)).isNull();
    }
  }

  @Test
  void aNodeWithoutConfirmationBeginsNoWatch() {
    api.node.permit = new ReadPermit.NoQuorum(2, 1);

    assertThat(api.get(PATH).problem()).isEqualTo("no-quorum");
    assertThat(api.get(PATH, "Accept", "text/event-stream", "Cache-Control", "no-cache").body())
        .contains("retry: ");
  }

  @Test
  @Tag("slow")
  void aNodeThatIsCutOffLetsItsWatchersGo() throws Exception {
    try (BufferedReader events = watch("")) {
      assertThat(next(events)).isEqualTo("synced {}");
      api.node.permit = new ReadPermit.NoQuorum(2, 1);
      assertThat(next(events)).isNull();
    }
  }

  @Test
  void aHeadRequestKeepsNoPlace() {
    var head = api.request(PATH).method("HEAD", BodyPublishers.noBody()).build();

    assertThat(api.send(head).status()).isEqualTo(200);
    await().until(() -> api.bean(TailStreams.class).openStreams().usedRatio() == 0);
  }

  @Test
  void badInputNamesItsCause() {
    Map.of(
            PATH + "a",
            "end with /",
            PATH + "a/&limit=5",
            "whole list",
            PATH + "a/&after=a/1",
            "whole list",
            "/v1/streams?live=long-poll",
            "must be sse")
        .forEach((path, cause) -> assertThat(api.get(path).body()).contains("400", cause));
  }

  private BufferedReader watch(String prefix) throws Exception {
    var body = api.stream(PATH + prefix, "Accept", "text/event-stream");
    return new BufferedReader(new InputStreamReader(body, UTF_8));
  }

  /** Returns the name and the data of the next event, or null at the end. */
  private static String next(BufferedReader events) throws IOException {
    for (String line = events.readLine(); line != null; line = events.readLine()) {
      if (line.startsWith("event: ")) {
        return line.substring("event: ".length())
            + " "
            + events.readLine().substring("data:".length());
      }
    }
    return null;
  }
}
