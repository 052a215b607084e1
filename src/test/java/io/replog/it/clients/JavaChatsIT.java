package io.replog.it.clients;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.client.Claim;
import io.replog.client.ClientException;
import io.replog.client.Credentials;
import io.replog.client.Failover;
import io.replog.client.FeedChange;
import io.replog.client.FeedOptions;
import io.replog.client.FeedPage;
import io.replog.client.HistoryPage;
import io.replog.client.Lifetime;
import io.replog.client.Limits;
import io.replog.client.ListedStream;
import io.replog.client.NamedStream;
import io.replog.client.NamedStream.Caps;
import io.replog.client.ProblemException;
import io.replog.client.ReplogClient;
import io.replog.client.StreamChange;
import io.replog.client.StreamHistory;
import io.replog.client.StreamInfo;
import io.replog.client.StreamPage;
import io.replog.client.Write;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.FutureTask;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The Java client's pages, forks, lifetimes and watch, with real nodes. */
@Tag("slow")
@Timeout(180)
class JavaChatsIT {
  private static final String TEXT = "text/plain";
  private static final Duration HOUR = Duration.ofHours(1);

  @RegisterExtension static final Processes PROCESSES = Processes.ofAllTests();

  private static TestCluster cluster;
  private static ReplogClient client;

  @BeforeAll
  static void start() {
    cluster = TestCluster.with(PROCESSES).masters(2).secondaries(1).make().start();
    TestNode master = cluster.awaitActive();
    Failover standby = Failover.to(cluster.otherMaster(master).url());
    client = new ReplogClient(master.url(), Limits.DEFAULT, Credentials.NONE, standby);
  }

  @AfterAll
  static void stop() {
    client.close();
  }

  @Test
  void pagingGivesEachAppendOnceInOrder() throws ClientException {
    NamedStream chat = client.stream("paged");
    chat.create(TEXT);
    List<String> written = new ArrayList<>();
    for (int i = 0; i < 12; i++) {
      // two long appends exceed the size of a response
      String text = i + "é".repeat(i % 3 == 0 ? 300_000 : 1);
      written.add(chat.append(TEXT, text.getBytes(UTF_8)) + " " + text.hashCode());
    }
    StreamHistory history = chat.history();
    for (int size : new int[] {1, 5, 12, 50}) {
      List<String> backwards = new ArrayList<>();
      HistoryPage page = history.last(size);
      assertThat(page.appends()).hasSize(Math.min(size, 12));
      for (; !page.appends().isEmpty(); page = history.before(page.start(), size)) {
        backwards.addAll(0, described(page));
      }
      List<String> forwards = new ArrayList<>();
      do {
        page = history.after(page.nextOffset(), size);
        forwards.addAll(described(page));
      } while (!page.upToDate());
      List<String> inParts = new ArrayList<>();
      history.readBefore(NamedStream.NOW, size, part -> inParts.addAll(described(part)));

      assertThat(backwards).isEqualTo(written).isEqualTo(forwards);
      assertThat(inParts).isEqualTo(written.subList(Math.max(0, 12 - size), 12));
    }
  }

  @Test
  void pagingEndsAtTheFloorAndAForkTakesTheAppendsUpToAnOffset() throws ClientException {
    NamedStream chat = client.stream("capped é");
    Caps caps = Caps.NONE.withAppends(3).withAge(HOUR);
    chat.create(TEXT, HOUR, false, caps);
    for (int i = 0; i < 5; i++) {
      chat.append(TEXT, new byte[] {(byte) ('0' + i)});
    }
    HistoryPage page = chat.history().last(50);
    assertThat(page.appends()).map(StreamPage::text).containsExactly("2", "3", "4");
    assertThat(chat.history().before(page.start(), 50).appends()).isEmpty();

    String at = page.appends().get(1).nextOffset();
    chat.fork("edited", at, null);
    NamedStream fork = chat.fork("edited", at, null);
    assertThat(fork.info())
        .isEqualTo(new StreamInfo(TEXT, at, false, Lifetime.ofTtl(HOUR), caps, idOf("edited")));
    assertThat(chat.fork("whole").info().endOffset()).isEqualTo(page.nextOffset());
    assertStatus(409, () -> chat.fork("whole", at, null));
    assertStatus(404, () -> client.stream("absent").info());
  }

  @Test
  void aProducerNoticesADeletionAlthoughItsClientCreatesTheStreamAgain() throws Exception {
    NamedStream chat = client.stream("recreated");
    var creating = NamedStream.AppendOptions.NONE.withCreate(true);
    chat.appendWith(creating, TEXT, new byte[] {'a'});
    var producer = chat.producer(TEXT);
    producer.send(new byte[] {'b'}).join();
    chat.delete();
    chat.appendWith(creating, TEXT, new byte[] {'c'});

    var _ = producer.send(new byte[] {'d'});

    assertStatus(410, producer::close);
    assertThat(chat.pageAt(NamedStream.BEGINNING).text()).isEqualTo("c");
  }

  @Test
  void aFeedHasTheOrderTheIdsAndTheTimesOfOtherReads() throws ClientException {
    var creating = NamedStream.AppendOptions.NONE.withCreate(true);
    NamedStream text = client.stream("fed/é");
    client.commit(
        List.of(
            Write.append("fed/é", creating, TEXT, new byte[] {'a'}),
            Write.append("unfed", creating, TEXT, new byte[] {'b'}),
            Write.append("fed/json", creating, "application/json", "[1.50,{}]".getBytes(UTF_8))));
    List<FeedPage> pages = new ArrayList<>();
    FeedOptions once = FeedOptions.DEFAULT.withFollow(false);

    client.feed("fed/", once, pages::add);

    var appends =
        pages.stream()
            .flatMap(page -> page.changes().stream())
            .map(FeedChange.Appended.class::cast)
            .toList();
    assertThat(appends)
        .map(one -> one.stream() + one.text())
        .containsExactly("fed/éa", "fed/json[1.50,{}]");
    Instant time = appends.getFirst().time();
    assertThat(appends.getFirst().id()).isEqualTo(idOf("fed/é")).isEqualTo(text.info().id());
    assertThat(text.history().last(1).appends().getFirst().time()).isNotNull().isEqualTo(time);
    client.work(
        "r",
        "fed/é",
        Claim.Options.DEFAULT,
        claim -> {
          assertThat(claim.page().time()).isEqualTo(time);
          return Claim.Result.DONE_AND_STOP;
        });
    List<String> recent = new ArrayList<>();
    text.readSince(time, page -> recent.add(page.text()));
    text.readSince(time.plus(HOUR), page -> recent.add(page.text()));
    assertThat(recent).containsExactly("a");

    text.delete();
    client.feed("fed/", once.withAfter(pages.getLast().cursor()).withSince(time), pages::add);
    assertThat(pages.getLast().changes()).containsExactly(new FeedChange.Deleted("fed/é"));
  }

  private static String idOf(String stream) throws ClientException {
    String id = client.findStream(stream, _ -> true).stream().id();
    assertThat(id).matches("[0-9a-f]{8}");
    return id;
  }

  @Test
  void aClosedStreamTakesEachKindOfLifetime() throws ClientException {
    NamedStream chat = client.stream("kept");
    chat.create(TEXT, HOUR, false);
    chat.append(TEXT, new byte[] {'a'});
    String end = chat.closeStream();
    for (Lifetime lifetime :
        List.of(
            Lifetime.until(Instant.now().plus(HOUR)),
            Lifetime.ofTtl(HOUR.plusMillis(1)),
            Lifetime.UNLIMITED)) {
      chat.setLifetimeAt(end, lifetime);
      assertThat(chat.info())
          .isEqualTo(new StreamInfo(TEXT, end, true, lifetime, Caps.NONE, idOf("kept")));
    }
    assertStatus(412, () -> chat.setLifetimeAt(NamedStream.BEGINNING, Lifetime.ofTtl(HOUR)));
    assertStatus(404, () -> client.stream("absent").setLifetime(Lifetime.UNLIMITED));
  }

  @Test
  void aWatcherHasTheListAfterATakeover() throws Exception {
    for (String name : List.of("chat/grows", "chat/goes", "chat/returns", "other/chat")) {
      client.stream(name).create(TEXT);
    }
    Map<String, ListedStream> watched = new ConcurrentHashMap<>();
    var watch =
        new FutureTask<>(
            () -> {
              client.watch("chat/", change -> apply(change, watched));
              return true;
            });
    Thread.startVirtualThread(watch);
    awaitList(watched);

    TestNode master = cluster.awaitActive();
    master.process().kill();
    cluster.awaitActive();
    client.stream("chat/new").create(TEXT);
    client.stream("chat/grows").append(TEXT, new byte[] {'a'});
    client.stream("chat/goes").delete();
    client.stream("chat/returns").delete();
    client.stream("chat/returns").create("application/json");
    awaitList(watched);

    client.stream("chat/new").closeStream();
    assertThat(watch.get()).isTrue();
    master.start();
    cluster.awaitWhole();
  }

  /** Returns false once a stream is closed. */
  private static boolean apply(StreamChange change, Map<String, ListedStream> streams) {
    if (change instanceof StreamChange.Updated updated) {
      streams.put(updated.stream().name(), updated.stream());
    } else if (change instanceof StreamChange.Deleted deleted) {
      streams.remove(deleted.name());
    }
    return streams.values().stream().noneMatch(ListedStream::closed);
  }

  private static void awaitList(Map<String, ListedStream> watched) throws ClientException {
    Map<String, ListedStream> listed = new HashMap<>();
    client.streams("chat/", stream -> listed.put(stream.name(), stream));
    assertThat(listed).hasSize(3);
    Wait.untilAsserted(
        "the watcher has the list", TestNode.TO_START, () -> assertThat(watched).isEqualTo(listed));
  }

  private static List<String> described(HistoryPage page) {
    return page.appends().stream()
        .map(one -> one.nextOffset() + " " + one.text().hashCode())
        .toList();
  }

  private static void assertStatus(int status, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            ProblemException.class, e -> assertThat(e.problem().status()).isEqualTo(status));
  }
}
