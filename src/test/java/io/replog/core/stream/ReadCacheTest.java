package io.replog.core.stream;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.stream.ReadCache.Request;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReadCacheTest {
  private static final StreamSettings TEXT = StreamSettings.of("text/plain");

  private StreamLog log = new StreamLog();
  private ReadCache cache = new ReadCache(() -> 1 << 20, () -> log.firstSequence);
  private SplittableRandom random;

  /** Readers hold rows and offsets for a while, so they also read with outdated ones. */
  private final List<StreamRow> seen = new ArrayList<>();

  @Test
  void cachedReadsEqualUncachedOnesOverDeletionsForksFloorsTrimsAndResets() {
    for (int seed = 0; seed < 12; seed++) {
      random = new SplittableRandom(seed);
      long limit = seed % 2 == 0 ? 6000 : 4 << 20;
      cache = new ReadCache(() -> limit, () -> log.firstSequence);
      reset();
      for (int step = 0; step < 1500; step++) {
        change("s" + random.nextInt(3));
        for (int reads = random.nextInt(3); reads > 0 && !seen.isEmpty(); reads--) {
          Request request = anyRequest();
          assertThat(cached(request))
              .as("seed %d, step %d", seed, step)
              .isEqualTo(uncached(request));
        }
        assertThat(cache.stats().bytes()).isBetween(0L, limit);
      }
      assertThat(cache.stats().hits()).as("seed %d", seed).isGreaterThan(200);
    }
  }

  @Test
  void aReplayOfLongAppendsReadsEachAboutTwice() throws UnreadableStreamException {
    cache = new ReadCache(() -> 0, () -> log.firstSequence);
    StreamRow row = create("s", TEXT, null);
    for (int i = 0; i < 200; i++) {
      row = append(row, i + "x".repeat(20_000));
    }
    int[] lookups = {0};
    Links.Lookup<RuntimeException> counted =
        sequence -> {
          lookups[0]++;
          return log.payloadAt(sequence);
        };

    for (Offset from = Offset.BEGINNING; !from.equals(row.end()); ) {
      Request request = new Request(row, from, 0, 4000, 45_000);
      Page page = cache.read(request, counted);
      assertThat(page.next()).isEqualTo(request.readFrom(log).next());
      from = page.next();
    }

    assertThat(lookups[0]).isBetween(200, 450);
  }

  @Test
  void theCacheShrinksWithItsLimit() {
    long[] limit = {1 << 20};
    cache = new ReadCache(() -> limit[0], () -> log.firstSequence);
    cached(whole(append(create("s", TEXT, null), "x".repeat(10_000))));
    assertThat(cache.stats().bytes()).isGreaterThan(10_000);

    limit[0] = 5000;
    create("other", TEXT, null);

    assertThat(cache.stats().bytes()).isLessThanOrEqualTo(5000);
  }

  @Test
  void aLiveReaderReadsTheLogOnceAndAStreamWithoutReadersStopsGrowing() {
    StreamRow row = append(create("s", TEXT, null), "first");
    cached(whole(row));
    for (int i = 0; i < 300; i++) {
      Offset from = row.end();
      row = append(row, "x".repeat(10_000));
      assertThat(cache.find(new Request(row, from, 0, 10, 1 << 20), 10_000).next())
          .isEqualTo(row.end());
    }
    write(frame -> frame.delete("s"));
    assertThat(cache.stats().bytes()).isZero();

    row = append(create("s", TEXT, null), "unread");
    assertThat(cache.stats().bytes()).isZero();
    cached(whole(row));
    for (int i = 0; i < 300; i++) {
      row = append(row, "x".repeat(10_000));
    }
    assertThat(cache.stats().bytes()).isLessThan(3L * CachedRun.MAX_BYTES);
  }

  @Test
  void aReaderOfTheNewestAppendsReadsTheLogOnce() {
    StreamRow row = create("s", TEXT, null);
    for (int i = 0; i < 300; i++) {
      row = append(row, i + "x".repeat(3000));
      Request request = Request.endingAt(row, row.end(), 10, 1 << 20).itemized();
      if (i >= 20) {
        assertThat(cached(request)).isEqualTo(uncached(request));
      }
    }
    assertThat(cache.stats().misses()).isEqualTo(1);
    assertThat(cache.stats().hits()).isEqualTo(279);
  }

  @Test
  void aCutFreesWhatItHides() {
    StreamRow row = append(create("s", TEXT, null), "secret");
    assertThat(cached(whole(row))).endsWith("secret");
    write(frame -> frame.update(row, RowChange.cutAt(Floor.after(row.tail()), 0)));
    assertThat(cache.stats().bytes()).isZero();
  }

  @Test
  void aScanEvictsNothingAndAPageThatIsReadTwiceGetsIn() {
    List<Request> pages =
        IntStream.range(0, 100)
            .mapToObj(i -> whole(append(create("s" + i, TEXT, null), "x".repeat(50_000))))
            .toList();
    pages.forEach(this::cached);
    pages.forEach(this::cached);
    assertThat(cache.find(pages.getFirst(), 1 << 20)).isNotNull();
    assertThat(cache.find(pages.getLast(), 1 << 20)).isNull();

    cached(pages.getLast());
    assertThat(cache.find(pages.getLast(), 1 << 20)).isNotNull();
  }

  @Test
  void aReadThatAResetOvertakesLeavesNothing() throws UnreadableStreamException {
    StreamLog old = log;
    cache.read(
        whole(append(create("s", TEXT, null), "old")),
        sequence -> {
          reset();
          return old.payloadAt(sequence);
        });
    assertThat(cached(whole(append(create("s", TEXT, null), "new")))).endsWith("new");
  }

  private void change(String name) {
    StreamRow row = log.table.get(name);
    int dice = random.nextInt(400);
    if (row == null) {
      createOrFork(name, log.table.get("s" + random.nextInt(3)));
    } else if (dice == 0) {
      reset();
    } else if (dice < 5) {
      log.firstSequence = random.nextLong(log.firstSequence, log.entries.size() + 2);
    } else if (dice < 13) {
      write(frame -> frame.delete(name));
    } else if (dice < 20) {
      write(frame -> frame.state(row));
    } else if (dice < 40) {
      StreamRow earlier = recentRow(30);
      if (earlier.anchor() == row.anchor()) {
        write(frame -> frame.update(row, RowChange.cutAt(Floor.after(earlier.tail()), 0)));
      }
    } else {
      String filler = row.isJson() || random.nextBoolean() ? "x" : "ÿ"; // stored as base64
      append(row, "\"" + dice + filler.repeat(random.nextInt(dice < 22 ? 300_000 : 60)) + "\"");
    }
  }

  private void createOrFork(String name, StreamRow source) {
    if (source == null) {
      String type = random.nextBoolean() ? "application/json" : "text/plain";
      Caps caps = new Caps(random.nextInt(3) * 8L, random.nextInt(3) * 300L, 0);
      create(
          name,
          new StreamSettings(
              type,
              null,
              null,
              random.nextBoolean(),
              null,
              random.nextBoolean() ? caps : Caps.NONE),
          null);
    } else {
      StreamRow earlier = recentRow(20);
      write(
          frame ->
              frame.create(
                  StreamRow.of(name, 7, earlier.settings(), earlier.tail(), 0)
                      .withFloorOf(earlier)));
    }
  }

  private Request anyRequest() {
    StreamRow row = recentRow(6);
    Offset from =
        switch (random.nextInt(6)) {
          case 0 -> null;
          case 1 -> Offset.BEGINNING;
          default -> recentRow(60).end();
        };
    int maxBytes = random.nextBoolean() ? 1 << 20 : random.nextInt(1, 500);
    Request request =
        random.nextInt(3) == 0
            ? Request.endingAt(row, from == null ? row.end() : from, random.nextInt(20), maxBytes)
            : new Request(row, from, random.nextInt(20), random.nextInt(1, 40), maxBytes);
    return random.nextBoolean() ? request.itemized() : request;
  }

  private StreamRow recentRow(int among) {
    return seen.get(seen.size() - 1 - random.nextInt(Math.min(among, seen.size())));
  }

  private String cached(Request request) {
    try {
      return describe(cache.read(request, log));
    } catch (UnreadableStreamException e) {
      return e.getMessage();
    }
  }

  private String uncached(Request asked) {
    try {
      StreamRow row = asked.row();
      long last = asked.from() == null ? asked.last() : Long.MAX_VALUE;
      Links.Page page;
      if (asked.end() != null) {
        page = Links.pageBefore(row, asked.end(), asked.maxAppends(), asked.maxBytes(), log);
      } else if (asked.from() == null || asked.from().equals(Offset.BEGINNING)) {
        page = Links.lastPage(row, last, asked.maxAppends(), asked.maxBytes(), log);
      } else {
        page = Links.page(row, asked.from(), asked.maxAppends(), asked.maxBytes(), log);
      }
      return describe(
          asked.isItemized()
              ? Page.itemized(page, row.isJson(), false)
              : Page.joined(page, row.isJson(), false));
    } catch (UnreadableStreamException e) {
      return e.getMessage();
    }
  }

  private static String describe(Page page) {
    return List.of(page.appends(), page.start(), page.next(), page.bytesUpToNext(), page.items())
        + new String(page.body(), ISO_8859_1);
  }

  private static Request whole(StreamRow row) {
    return new Request(row, Offset.BEGINNING, 0, Links.PAGE_APPENDS, Links.PAGE_BYTES);
  }

  private void reset() {
    log = new StreamLog();
    seen.clear();
    cache.reset();
  }

  /** All streams have one id, as if an import had brought them back. */
  private StreamRow create(String name, StreamSettings settings, Tail inherited) {
    write(frame -> frame.create(StreamRow.of(name, 7, settings, inherited, 0)));
    return log.table.get(name);
  }

  private StreamRow append(StreamRow row, String text) {
    StreamBody body = StreamBody.of(text.getBytes(ISO_8859_1), row.isJson());
    write(frame -> frame.append(row, body, RowChange.NONE));
    return log.table.get(row.name());
  }

  private void write(Consumer<StreamFrame> request) {
    for (StreamTable.Applied change : log.write(request)) {
      cache.changed(change);
      if (change.after() != null) {
        seen.add(change.after());
      }
    }
  }
}
