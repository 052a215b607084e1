package io.replog.it.monitoring;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.assertions.LocatorAssertions;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import io.replog.core.stream.StreamName;
import io.replog.it.harness.Chromium;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests the dashboard's views Streams and Storage in a real browser, and what else shows the stream
 * that holds retention.
 */
@Timeout(180)
@Tag("slow")
class DashboardStreamsIT {
  private static final String JSON = "application/json";
  private static final String MARKUP = "<img src=x onerror=alert(1)>";
  private static final String OLDEST = "chat/" + MARKUP + " ?#%é";

  @RegisterExtension static final Processes processes = Processes.ofAllTests();

  private static Chromium chromium;
  private static TestCluster cluster;
  private Page page;

  @BeforeAll
  static void start() {
    chromium = Chromium.start();
    PlaywrightAssertions.setDefaultAssertionTimeout(30_000);
    cluster =
        TestCluster.with(processes)
            .secondaries(1)
            .faults()
            .setting("REPLOG_HEARTBEAT", "100ms")
            .setting("REPLOG_COMPACTION_ENABLED", "false") // or no stream would hold retention
            .setting("REPLOG_SEGMENT_SIZE", "1MiB")
            .setting("REPLOG_RETENTION_BYTES", "1MiB")
            .setting("REPLOG_DEDUPLICATION_WINDOW_BYTES", "1MiB")
            .make()
            .start();
    write("PUT", OLDEST, "text/html", "<script>alert(2)</script>\u202e\n");
  }

  @AfterAll
  static void stop() {
    if (chromium != null) {
      chromium.close();
    }
  }

  @AfterEach
  void assertNoPageErrors() {
    page.context().close();
    assertThat(chromium.newErrors()).isEmpty();
  }

  @Test
  void aSecondaryListsStreamsWithTheirReadersAndShowsOneLive() {
    String offset = write("PUT", "chat/42", JSON, "{\"text\":\"Hi, [you]\"}");
    write("POST", "chat/42", JSON, "[{\"id\":12345678901234567890},[1,2]]");
    write("POST", "chat/42", JSON, "\"third\"");
    cluster
        .api()
        .send("PUT", "/v1/readers/mailer/chat/42", "text/plain", offset.getBytes(UTF_8))
        .expect(204);
    page =
        chromium.open(
            cluster.secondary(0).url().resolve("/?view=streams"), 1280, ColorScheme.LIGHT);

    Locator row = page.locator("#streams tr:has([data-stream='chat/42'])");
    assertThat(row.locator("td")).containsText(new String[] {"3", " B", "mailer 2 behind"});
    row.locator("a").click();
    assertThat(page.locator("#stream-text")).containsText("third");
    write("POST", "chat/42", JSON, "\"fourth\"");
    assertThat(page.locator("#stream-text")).containsText("fourth");
    assertThat(page.locator("#stream-text").textContent())
        .isEqualTo(
            """
            {"text":"Hi, [you]"}
            {"id":12345678901234567890}
            [1,2]
            "third"
            "fourth"
            """);
    assertThat(row).containsText("mailer 3 behind");
    Chromium.assertAccessibleAtEverySize(page, "streams");

    page.locator("[data-view=replication]").click();
    long message = cluster.api().append("\u001estream delete chat/42").expect(201).sequence();
    assertThat(logCell(message)).containsText("stream delete");
    assertThat(logCell(message).locator("em")).hasCount(0);
    assertThat(logCell(message - 1).locator("em")).hasText("stream");
    assertThat(logCell(message - 1)).hasText("stream chat/42 \"fourth\"");
    assertThat(logCell(message - 2)).hasText("stream chat/42 reader mailer at append 1");
    assertThat(logCell(message - 6)).hasText("stream chat/42 created");
    page.click("#open-" + (message - 1));
    assertThat(page.locator(".headline q")).hasText("stream chat/42 \"fourth\"");
    Chromium.assertAccessible(page, "entries of streams");
  }

  @Test
  void namesAndContentStayTextAndTheListHasPages() {
    // these sort after the streams that the other tests expect on the first page
    for (int i = 10; i < 22; i++) {
      write("PUT", "raw/" + i, "application/octet-stream", "A\0");
    }
    // the oldest row of the log is now in the middle of a frame
    long last = cluster.api().append("one more").expect(201).sequence();
    page = chromium.open(cluster.master().url(), 390, ColorScheme.DARK);
    assertThat(logCell(last - 11)).hasText("stream raw/16 A\\u0000");
    // the timeline opens the second entry of a frame by itself
    write("PUT", "second", "text/plain", "B");
    assertThat(page.locator(".headline q")).hasText("stream second B");
    page.locator("[data-view=streams]").click();
    Locator names = page.locator("#streams a");

    page.locator("#stream-prefix").fill("raw/");
    assertThat(names).hasCount(10);
    page.locator("#streams-next").click();
    assertThat(names).hasText(new String[] {"raw/20", "raw/21"});
    names.last().click();
    assertThat(page.locator("#stream-text")).hasText("41 00");

    page.locator("#stream-prefix").fill("chat/<");
    assertThat(names).hasText(new String[] {OLDEST});
    names.click();
    assertThat(page.locator("#stream-text")).hasText("<script>alert(2)</script>\\u202e");
    assertThat(page.locator("#view-streams :is(img, script)")).hasCount(0);
    assertThat(page.evaluate("document.documentElement.scrollWidth <= innerWidth")).isEqualTo(true);
    Chromium.assertAccessible(page, "streams on a phone");

    page.reload();
    assertThat(page.locator("#stream-prefix")).hasValue("chat/<");
    assertThat(page.locator("#stream-text")).containsText("<script>");
    page.goBack();
    assertThat(page.locator("#stream-text")).hasText("41 00");
  }

  @Test
  void olderPagesBackToTheBeginningAndKeepsTheReadersPlace() {
    write("PUT", "story", "text/plain", "");
    StringBuilder story = new StringBuilder();
    for (int i = 0; i < 50; i++) {
      // the page shows only a part of the long append at first
      String text = ("é " + i + "\n").repeat(i == 45 ? 5000 : 1);
      story.append(text);
      write("POST", "story", "text/plain", text);
    }
    page =
        chromium.open(
            cluster.master().url().resolve("/?view=streams&stream=story"), 1280, ColorScheme.LIGHT);
    Locator text = page.locator("#stream-text");
    Locator older = page.locator("#stream-older");
    Locator note = page.locator("#stream-note");
    assertThat(text).containsText("é 49");
    assertThat(page.locator("#stream-state")).containsText(Pattern.compile("last append at 20.*Z"));
    String fromEnd = "text => text.scrollHeight - text.scrollTop";
    text.evaluate("text => { text.scrollTop = 100; }");
    Object place = text.evaluate(fromEnd);

    older.press("Enter");
    assertThat(text).containsText("é 30");
    write("POST", "story", "text/plain", "the end");
    String shown = text.textContent();
    // one route serves both refusals, because a request can pass a route that has just replaced
    // another
    var refusals =
        new ArrayDeque<>(
            List.of(
                problem(503, "{\"detail\":\"" + MARKUP + "\"}"),
                problem(410, "{\"resumeOffset\":\"7\"}")));
    page.route(Pattern.compile("before="), route -> route.fulfill(refusals.remove()));
    page.keyboard().press("Enter");
    assertThat(note).hasText("Loading older appends failed: " + MARKUP);
    page.keyboard().press("Enter");
    assertThat(note).hasText("The stream has forgotten its older appends.");
    page.unrouteAll();
    assertThat(chromium.newErrors()).hasSize(2).allMatch(error -> error.contains("before="));
    assertThat(text.textContent()).isEqualTo(shown);

    for (String oldest : new String[] {"é 10", "é 0"}) {
      page.keyboard().press("Enter");
      assertThat(text).containsText(oldest);
    }
    page.keyboard().press("Enter");
    assertThat(note).hasText("The stream has no older appends.");
    assertThat(text.textContent()).isEqualTo(story.toString());
    assertThat(text.evaluate(fromEnd)).isEqualTo(place);
    assertThat(older).isFocused();
    assertThat(page.locator("#stream-state")).containsText("paused");
    Chromium.assertAccessibleAtEverySize(page, "older appends");

    page.locator("#stream-follow").press("Enter");
    assertThat(text).containsText("the end");
    assertThat(text).isFocused();
    assertThat(page.locator("#stream-state")).containsText("live");
  }

  @Test
  void textShowsAsTextWhateverItsTypeAndCharset() {
    @SuppressWarnings("ArrayRecordComponent") // compared only with itself
    record Case(String type, byte[] body, String shown) {}
    String mixed = "hello привіт";
    List<Case> cases =
        List.of(
            new Case("application/x-www-form-urlencoded", mixed.getBytes(UTF_8), mixed),
            new Case("application/yaml", "a: é".getBytes(UTF_8), "a: é"),
            new Case("text/plain; charset=iso-8859-1", "café".getBytes(ISO_8859_1), "café"),
            new Case("text/plain", "café noir".getBytes(ISO_8859_1), "café noir"),
            new Case("text/plain; charset=utf-16", mixed.getBytes(UTF_16), mixed),
            new Case("", mixed.getBytes(UTF_8), mixed),
            new Case("", "café".getBytes(ISO_8859_1), "63 61 66 e9"),
            new Case("image/png", new byte[] {'P', 0x1a, 0}, "50 1a 00"));
    page = chromium.open(URI.create("about:blank"), 1280, ColorScheme.LIGHT);
    for (Case one : cases) {
      String name = "typed/" + cases.indexOf(one);
      cluster.api().send("PUT", "/v1/stream/" + name, one.type(), one.body()).expect(201);
      page.navigate(cluster.master().url() + "/?view=streams&stream=" + name);
      assertThat(page.locator("#stream-text")).hasText(one.shown());
    }
  }

  @Test
  void aPhoneShowsLongNamesWholeAndACutValueWithAWayToItsRest() {
    String name = "wide/" + "n".repeat(90);
    String value = "begin" + "v".repeat(25_000);
    for (int i = 0; i < 8; i++) {
      write("PUT", name + i, "text/plain", i == 0 ? value : "");
    }
    page =
        chromium.open(
            cluster.master().url().resolve("/?view=streams&prefix=wide/"), 390, ColorScheme.LIGHT);
    Locator names = page.locator("#streams a");
    assertThat(names.last()).hasText(name + 7);
    names.first().click();

    Locator text = page.locator("#stream-text");
    assertThat(page.locator("#stream-note")).containsText("The text is cut");
    assertThat(text).isInViewport(new LocatorAssertions.IsInViewportOptions().setRatio(0.99));
    assertThat(page.locator("#stream-state")).containsText(name + 0);
    page.locator("#stream-older").click();
    assertThat(text).hasText(value);
    assertThat(page.locator("#stream-note")).not().containsText("cut");
    assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(390);
  }

  private static Route.FulfillOptions problem(int status, String body) {
    return new Route.FulfillOptions()
        .setStatus(status)
        .setContentType("application/problem+json")
        .setBody(body);
  }

  @Test
  void theStreamThatHoldsRetentionIsNamedEverywhere() {
    for (int i = 0; i < 40; i++) {
      cluster.api().append("x".repeat(100_000)).expect(201);
    }
    page = chromium.open(cluster.master().url(), 1280, ColorScheme.LIGHT);

    page.locator("#stuck").getByText("Retention waits").click();
    assertThat(page.locator("#oldest")).containsText("needs the entries from 2 on");
    assertThat(page.locator("#oldest a")).containsText(OLDEST);
    assertThat(page.locator("#oldest")).containsText("Remedy: delete");
    for (TestNode node : cluster.nodes()) {
      assertThat(page.locator("[data-disk=" + node.id() + "] [data-label=log]"))
          .containsText("MiB");
    }
    Chromium.assertAccessibleAtEverySize(page, "storage");
    page.locator("#oldest a").click();
    assertThat(page.locator("#streams a")).hasText(OLDEST);
    assertThat(
            processes.run(Map.of(), "", "status", "--url", cluster.master().url().toString()).out())
        .containsOnlyOnce("Retention waits")
        .containsPattern("Cause: the stream chat/.* needs the entries from 2 on");
    Wait.untilAsserted(
        "the metrics name the stream",
        Duration.ofSeconds(30),
        () ->
            assertThat(cluster.api().get("/prometheus").body())
                .containsPattern(
                    "replog_stream_holds_retention\\{.*stream=\""
                        + Pattern.quote(StreamName.toPath(OLDEST))
                        + "\".* 2.0")
                .containsPattern("replog_stream_appends_total\\S* [1-9]")
                .containsPattern("replog_stream_appended_bytes_total\\S* [1-9]")
                .containsPattern("replog_streams(\\{.*)? [1-9]")
                .containsOnlyOnce("stream=\""));
  }

  /** The node's answer is replaced, because real copies do not arrive at chosen times. */
  @Test
  void noLabelsOfTheTimelineOverlap() {
    page = chromium.open(cluster.master().url(), 1280, ColorScheme.LIGHT);
    for (int width : new int[] {1280, 800, 360}) {
      page.setViewportSize(width, 900);
      Object overlaps =
          page.evaluate(
              """
              async () => {
                const timeline = await import(new URL('timeline.js', document.querySelector('script[type=module]').src));
                const real = fetch, found = [];
                for (let round = 0; round < 40; round++) {
                  const copies = [...'abcdefg'].slice(round % 5).map((node) => ({ node, stored: true, durable: true }));
                  const events = copies.flatMap(({ node }, i) => ['sent', 'stored', 'durable'].map(
                    (event, step) => ({ node, event, ms: step * (1.05 + round / 20) ** i })));
                  const message = `round ${round}.`;
                  window.fetch = async (url, options) => String(url).endsWith('messages/1')
                    ? Response.json({ message, copies, timeline: events }) : real(url, options);
                  timeline.open(1);
                  while (!document.querySelector('.headline')?.textContent.includes(message)) await new Promise(requestAnimationFrame);
                  for (const kind of ['.would', '.tick']) {
                    const labels = [...document.querySelectorAll(kind)];
                    if (labels.length === 0) found.push(`${message} no ${kind}`);
                    labels.slice(1).forEach((label, i) => {
                      if (label.getBoundingClientRect().left < labels[i].getBoundingClientRect().right) found.push(message + label.textContent);
                    });
                  }
                }
                window.fetch = real;
                return found.join();
              }
              """);
      assertThat(overlaps).as("at %d pixels", width).isEqualTo("");
    }
  }

  /** Returns the stream's end. */
  private static String write(String method, String name, String type, String body) {
    return cluster
        .api()
        .send(method, "/v1/stream/" + StreamName.toPath(name), type, body.getBytes(UTF_8))
        .expect(method.equals("PUT") ? 201 : 204)
        .header("Stream-Next-Offset")
        .orElseThrow();
  }

  private Locator logCell(long sequence) {
    return page.locator("#logs tr[data-sequence='" + sequence + "'] td").first();
  }
}
