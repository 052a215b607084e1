package io.replog.http.stream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.replog.Allocations;
import io.replog.core.stream.StreamSettings;
import io.replog.http.harness.Api;
import io.replog.http.harness.Api.Answer;
import io.replog.http.harness.ApiDocument;
import io.replog.http.harness.ScriptedStreams;
import io.replog.http.response.ReaderThreads;
import io.replog.node.api.MasterApi.ReadPermit;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The list of named streams, and the stored positions of their readers. */
@Timeout(60)
class StreamListTest {
  @AutoClose private final Api api = Api.start();
  private final ScriptedStreams streams = new ScriptedStreams(api.node);

  @Test
  void showsSizesPositionsAndLagOnlyAfterConfirmation() {
    streams.create("chat/\"1", new StreamSettings("text/plain", 60L, null, true, null));
    String first = streams.append("chat/\"1", "ab");
    streams.append("chat/\"1", "c");
    String end = streams.append("chat/\"1", "d");
    streams.store("chat/\"1", "mailer", first);
    streams.create("other", "text/plain");

    Answer list = api.get("/v1/streams?prefix=chat/");
    assertThat(list.body())
        .isEqualTo(
            """
            {"streams":[{"name":"chat/\\"1","contentType":"text/plain","appends":3,"bytes":4,\
            "offset":"%s","closed":false,"ttlSeconds":60,"retention":"log","id":"00000001",\
            "readers":[{"name":"mailer","offset":"%s","lag":2}]}],"next":null}\
            """
                .formatted(end, first));
    ApiDocument document = ApiDocument.of(api);
    document.assertFits(list.json(), document.schema("StreamList"), "list");
    assertThat(api.get("/v1/readers/mailer/chat/%221").body()).isEqualTo(first);
    assertThat(api.get("/v1/readers/mailer/chat%2F%221").body()).isEqualTo(first);
    assertThat(api.get("/v1/readers/mai%2Fler/chat").status()).isEqualTo(400);
    assertThat(api.get("/v1/readers/new/chat/%221").body()).isEqualTo("-1");
    assertThat(api.get("/v1/readers/mailer/none").problem()).isEqualTo("not-found");
    assertThat(api.get("/v1/streams?limit=1001").body()).contains("400", "1000");

    api.node.permit = new ReadPermit.NoQuorum(2, 1);
    for (String path : List.of("/v1/streams", "/v1/readers/new/other", "/v1/readers/new/none")) {
      assertThat(api.get(path).problem()).isEqualTo("no-quorum");
    }
  }

  @Test
  void aLongReadDoesNotWaitForLists() {
    streams.create("s", "text/plain");
    streams.append("s", "x".repeat(300_000));
    ThreadPoolExecutor thread = api.threads(ReaderThreads.LISTS);
    CompletableFuture<Void> slowList = new CompletableFuture<>();
    thread.execute(slowList::join);
    var lists =
        IntStream.range(0, 20)
            .mapToObj(_ -> api.later(api.request("/v1/streams").build()))
            .toList();
    try {
      await().until(() -> thread.getQueue().size() == 20);
      assertThat(api.get("/v1/stream/s").body()).hasSize(300_000);
    } finally {
      slowList.complete(null);
    }
    assertThat(lists).allMatch(list -> list.join().status() == 200);
  }

  @Test
  void aPageReadsOnlyItsOwnRows() {
    IntStream.range(0, 10).forEach(i -> streams.create("few/" + i, "text/plain"));
    Thread thread =
        CompletableFuture.supplyAsync(Thread::currentThread, api.threads(ReaderThreads.LISTS))
            .join();
    LongSupplier pages =
        () -> {
          long before = Allocations.of(thread);
          for (String query : List.of("prefix=few/", "limit=9", "after=few/3&limit=5")) {
            assertThat(api.get("/v1/streams?" + query).body()).contains("few/8");
          }
          return Allocations.of(thread) - before;
        };
    var _ = pages.getAsLong();
    long amongFew = pages.getAsLong();
    IntStream.range(0, 5000).forEach(i -> streams.create("many/" + i, "text/plain"));
    assertThat(pages.getAsLong()).isLessThan(2 * amongFew);
  }

  @Tag("slow")
  @Test
  void pagesListEveryStreamOnceWhateverItsNameAndSize() {
    List<String> names = new ArrayList<>(List.of("null", "é+&", "a b"));
    IntStream.range(0, 50).forEach(i -> names.add("s/" + i));
    for (String name : names) {
      streams.create(name, "text/plain");
      for (int i = 0; i < 100; i++) {
        streams.store(name, i + "r".repeat(190), "-1");
      }
    }

    for (int limit : List.of(1, 1000)) {
      List<Object> listed = new ArrayList<>();
      for (String after = ""; after != null; ) {
        Answer page =
            api.get("/v1/streams?limit=" + limit + "&after=" + URLEncoder.encode(after, UTF_8));
        assertThat(page.body().length()).isLessThan(1_050_000);
        Api.list(page.json().get("streams"))
            .forEach(row -> listed.add(((Map<?, ?>) row).get("name")));
        after = (String) page.json().get("next");
      }
      assertThat(listed).isEqualTo(names.stream().sorted().toList());
    }
  }
}
