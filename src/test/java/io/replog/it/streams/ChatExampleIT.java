package io.replog.it.streams;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.ColorScheme;
import io.replog.it.harness.Chromium;
import io.replog.it.harness.Ports;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.ReplogProcess;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code examples/chat} in Chromium, and leaves screenshots in {@code target/screenshots}. */
@Tag("slow")
public class ChatExampleIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final int ROOMS = 10;
  private static final String MARKUP = "<img src=x onerror=alert(1)>";
  private static final String ANSWER = "the answer of a bot";

  @TempDir Path directory;
  private Process example;

  @AfterEach
  void stop() throws InterruptedException {
    if (example != null) {
      List<ProcessHandle> started = example.descendants().toList();
      example.destroy();
      boolean hasEnded = example.waitFor(1, TimeUnit.MINUTES);
      boolean leavesNodes = started.stream().anyMatch(ProcessHandle::isAlive);
      example.destroyForcibly();
      started.forEach(ProcessHandle::destroyForcibly);
      assertThat(hasEnded && !leavesNodes).as("the example ends its cluster").isTrue();
    }
  }

  @Test
  void aUserFollowsTenRoomsOverATakeoverAndAnExpiryAndReadsNoOtherRoom() throws IOException {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "src/build/outside-clients has not found Node.js");
    try (Chromium browser = Chromium.start()) {
      int port = Ports.free(5);
      long master = start(port);
      Page ada = signIn(browser.open(TestNode.url(port), 800, ColorScheme.LIGHT), "Ada");
      Page bob = signIn(browser.open(TestNode.url(port), 360, ColorScheme.DARK), "bob");
      say(bob, 0, "Only for me");
      assertShown(bob, 0, "bobOnly for me");
      for (int room = 1; room <= ROOMS; room++) {
        bob.fill("[name=title]", "<b>Room " + room);
        bob.fill("[name=guests]", "ada");
        bob.press("[name=guests]", "Enter");
        bob.waitForSelector("#heading:text('Room " + room + " ')");
        say(bob, room, MARKUP);
      }
      assertShown(ada, ROOMS, "bob" + MARKUP);
      assertThat(errorsExceptExpiries(browser)).isEmpty();

      assertCannotReach(browser, ada, bob.getAttribute("nav button", "data-room"), port);

      assertThat(ProcessHandle.of(master).orElseThrow().destroyForcibly()).isTrue();
      for (int room = 1; room <= ROOMS; room++) {
        say(bob, room, "@bot during the takeover 👋");
      }
      String[] before = {"bob" + MARKUP, "bob@bot during the takeover 👋", ANSWER};
      for (int room = 1; room <= ROOMS; room++) {
        assertShown(ada, room, before);
      }
      // polls lose the killed master, and the standby refuses them until it leads
      String takeover =
          "Failed to load resource: (net::ERR_\\w+ at %s|.* status of 50[34] .* at %s)/v1/poll.*"
              .formatted(TestNode.url(port + 1), TestNode.url(port + 2));
      assertThat(errorsExceptExpiries(browser)).isNotEmpty().allMatch(one -> one.matches(takeover));

      ada.waitForResponse(
          answer -> answer.url().contains("/poll") && answer.status() == 401, () -> {});
      for (int room = 1; room <= ROOMS; room++) {
        say(ada, room, "With a new token in " + room);
        assertShown(ada, room, before[0], before[1], ANSWER, "adaWith a new token in " + room);
      }
      bob.reload();
      assertShown(bob, 3, before[0], before[1], ANSWER, "adaWith a new token in 3");

      // a page that has just loaded tries the killed master first
      String refused = ".*net::ERR_CONNECTION_REFUSED at " + TestNode.url(port + 1) + "/v1/poll.*";
      assertThat(errorsExceptExpiries(browser)).allMatch(one -> one.matches(refused));
      assertThat(ada.locator("nav button").count()).isEqualTo(1 + ROOMS);
      assertThat(ada.textContent("#status"))
          .isEqualTo("ada, connected to " + TestNode.url(port + 2));
      assertThat(directory.resolve("output"))
          .content()
          .contains("is ready")
          .doesNotContain("eyJ", "curl");
      for (Page page : List.of(ada, bob)) {
        assertThat(page.textContent("#error")).isEmpty();
        Chromium.assertAccessible(page, "the chat");
        page.screenshot(
            new Page.ScreenshotOptions()
                .setPath(Path.of("target/screenshots/chat-" + page.viewportSize().width + ".png")));
      }
    }
  }

  @Test
  void waitingMessagesAndTheRoomSurviveAReloadAndAFailureShowsBesideItsMessage() throws Exception {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "src/build/outside-clients has not found Node.js");
    try (Chromium browser = Chromium.start()) {
      int port = Ports.free(5);
      long master = start(port);
      Page ada = signIn(browser.open(TestNode.url(port), 800, ColorScheme.LIGHT), "ada");
      Page bob = signIn(browser.open(TestNode.url(port), 360, ColorScheme.DARK), "bob");
      bob.fill("[name=title]", "Shared");
      bob.fill("[name=guests]", "ada");
      bob.press("[name=guests]", "Enter");
      bob.waitForSelector("#heading:text('Shared ')");

      // the outage lasts until the test lets the other nodes go on
      long[] others =
          example
              .descendants()
              .filter(one -> one.pid() != master && one.children().findAny().isEmpty())
              .mapToLong(ProcessHandle::pid)
              .toArray();
      signal("STOP", others);
      try {
        assertThat(ProcessHandle.of(master).orElseThrow().destroyForcibly()).isTrue();
        List.of("one", "two", MARKUP).forEach(text -> type(bob, text));
        assertWaiting(bob, "onewaiting", "twowaiting", MARKUP + "waiting");
        bob.reload();
        assertWaiting(bob, "onewaiting", "twowaiting", MARKUP + "waiting");
        assertThat(bob.textContent("#status")).isEqualTo("bob, 3 messages are waiting");
        type(bob, "four");
      } finally {
        signal("CONT", others);
      }
      bob.waitForSelector("#status:text('connected to')");
      assertThat(bob.textContent("#heading")).startsWith("Shared");
      assertThat(bob.locator("#lines p").allTextContents())
          .containsExactly("bobone", "bobtwo", "bob" + MARKUP, "bobfour");

      fail(bob, "**/messages");
      List.of("discarded", "five").forEach(text -> type(bob, text));
      bob.waitForSelector("#waiting .failed");
      assertWaiting(bob, "discardednot confirmed: No backendTry againDiscard", "fivewaiting");
      Chromium.assertAccessible(bob, "the chat with a failure");
      bob.screenshot(
          new Page.ScreenshotOptions().setPath(Path.of("target/screenshots/chat-failure.png")));
      bob.click("text='Discard'");
      bob.waitForSelector("#waiting .failed:has-text('five')");
      bob.unroute("**/messages");
      bob.click("text='Try again'");
      assertShown(ada, 1, "bobone", "bobtwo", "bob" + MARKUP, "bobfour", "bobfive");
      assertThat(browser.newErrors()).allMatch(one -> one.startsWith("Failed to load resource"));
    }
  }

  @Test
  void thePageKeepsTheReadersPlaceAndInputAndKnowsWhatIsRead() throws IOException {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "src/build/outside-clients has not found Node.js");
    try (Chromium browser = Chromium.start()) {
      int port = Ports.free(5);
      long master = start(port);
      Page ada = signIn(browser.open(TestNode.url(port), 800, ColorScheme.LIGHT), "ada");
      Page bob = signIn(browser.open(TestNode.url(port), 360, ColorScheme.DARK), "bob");
      assertAMistypedGuestKeepsTheForm(bob);
      assertARefusedMessageBlocksNoOther(bob);
      assertOnlyAReaderAtTheEndFollowsTheNews(ada, bob);
      assertAReloadMarksOnlyUnreadRooms(ada, bob);
      assertAWaitingMessageSurvivesAFailedTokenAndANewLogin(bob);
      assertAnIdlePageShowsItsPresentConnection(ada, master, port);
    }
  }

  private static void assertAWaitingMessageSurvivesAFailedTokenAndANewLogin(Page bob) {
    fail(bob, "**/messages");
    type(bob, "kept");
    bob.waitForSelector("#waiting .failed");
    fail(bob, "**/token");
    bob.waitForResponse("**/token", bob::reload);
    bob.waitForSelector("#waiting .failed:has-text('kept')");
    assertThat(bob.isVisible("#login")).isFalse();
    bob.unroute("**/token");
    bob.waitForSelector("#lines p:has-text('news')");

    bob.evaluate("sessionStorage.session = 'ended'");
    bob.waitForSelector("#login");
    bob.unroute("**/messages");
    signIn(bob, "bob").waitForSelector("#lines p:has-text('kept')");
    assertThat(bob.locator("#lines p:has-text('kept')").count()).isOne();
  }

  private static void assertAnIdlePageShowsItsPresentConnection(Page ada, long master, int port) {
    fail(ada, "**/token");
    ada.waitForSelector("#status:has-text('No backend')");
    ada.unroute("**/token");
    ada.waitForSelector("#status:text-is('ada, connected to " + TestNode.url(port + 1) + "')");
    assertThat(ada.textContent("#error")).isEmpty();

    assertThat(ProcessHandle.of(master).orElseThrow().destroyForcibly()).isTrue();
    ada.waitForSelector("#status:text-is('ada, connected to " + TestNode.url(port + 2) + "')");
  }

  private static void fail(Page page, String urls) {
    page.route(
        urls,
        route -> route.fulfill(new Route.FulfillOptions().setStatus(500).setBody("No backend")));
  }

  private static void assertAMistypedGuestKeepsTheForm(Page bob) {
    bob.fill("[name=title]", "Shared");
    bob.fill("[name=guests]", "adda");
    bob.press("[name=guests]", "Enter");
    bob.waitForSelector("#error:text('Nobody has signed in as adda')");
    assertThat(bob.inputValue("[name=title]")).isEqualTo("Shared");
    assertThat(bob.inputValue("[name=guests]")).isEqualTo("adda");
    bob.fill("[name=guests]", "ada");
    bob.press("[name=guests]", "Enter");
    bob.waitForSelector("#heading:text('Shared ')");
    assertThat(bob.inputValue("[name=title]")).isEmpty();
  }

  private static void assertARefusedMessageBlocksNoOther(Page bob) {
    type(bob, "   ");
    assertThat(bob.locator("#waiting li").count()).isZero();
    bob.locator("[name=text]").evaluate("(input) => input.removeAttribute('pattern')");
    type(bob, "   ");
    type(bob, "first");
    assertShown(bob, 1, "bobfirst");
    assertThat(bob.textContent("#waiting li")).contains("The text must have 1 to 2000 characters");
    bob.click("text='Discard'");
  }

  private static void assertOnlyAReaderAtTheEndFollowsTheNews(Page ada, Page bob) {
    assertShown(ada, 1, "bobfirst");
    String tall = "word ".repeat(390);
    List.of(tall, tall, tall, "followed").forEach(text -> type(bob, text));
    assertThat(isInView(ada, "followed")).isTrue();
    assertThat(isInView(ada, "first")).isFalse();

    ada.locator("#lines p").first().scrollIntoViewIfNeeded();
    List.of(tall, "missed").forEach(text -> type(bob, text));
    assertThat(isInView(ada, "missed")).isFalse();
    assertThat(isInView(ada, "first")).isTrue();

    type(ada, "her own");
    assertThat(isInView(ada, "her own")).isTrue();
  }

  private static void assertAReloadMarksOnlyUnreadRooms(Page ada, Page bob) {
    say(ada, 0, "note");
    assertShown(ada, 0, "adanote");
    ada.reload();
    ada.waitForSelector("#lines p:has-text('note')");
    type(ada, "second note"); // arrives in a later poll than the messages of the other room
    assertShown(ada, 0, "adanote", "adasecond note");
    assertThat(ada.locator(".unread").count()).isZero();

    type(bob, "news");
    ada.waitForSelector(".unread:text('Shared')");
    ada.reload();
    ada.click(".unread:text('Shared')");
    assertThat(ada.locator(".unread").count()).isZero();
  }

  /** Waits for the message with this text, and returns whether the reader sees it. */
  private static boolean isInView(Page page, String text) {
    return Chromium.isInView(page.locator("#lines p:has-text('" + text + "')"));
  }

  private static void signal(String name, long... processes) throws Exception {
    for (long pid : processes) {
      assertThat(new ProcessBuilder("kill", "-" + name, "" + pid).start().waitFor()).isZero();
    }
  }

  private static void assertWaiting(Page page, String... expected) {
    Locator items = page.locator("#waiting li");
    items.nth(expected.length - 1).waitFor();
    assertThat(items.allTextContents()).containsExactly(expected);
  }

  /** A token lasts for seconds here, so a poll can get 401 in every step. */
  private static List<String> errorsExceptExpiries(Chromium browser) {
    return browser.newErrors().stream()
        .filter(error -> !error.matches(".* status of 401 .* at [^ ]+/v1/poll\\?wait=.*"))
        .toList();
  }

  /** Asks each node, and the backend, for another user's room. */
  private static void assertCannotReach(Chromium browser, Page page, String room, int port) {
    Object answers =
        page.evaluate(
            """
            async ([room, port]) => {
              const post = (path, fields) => fetch(path, { method: 'POST', body: new URLSearchParams({ ...fields, session: sessionStorage.session }) });
              const answers = [];
              for (const node of [1, 2, 3, 4]) {
                const ask = async (path, options) => fetch(`http://127.0.0.1:${port + node}${path}`, { ...options, headers: {
                  'Content-Type': 'application/json', Authorization: `Bearer ${(await (await post('/token')).json()).token}` } });
                const poll = await ask('/v1/poll', { method: 'POST', body: JSON.stringify({ streams: { [room]: '-1' } }) });
                answers.push((await poll.json()).pages[0].status);
                for (const path of [`/v1/stream/${room}`, '/v1/streams', '/messages']) answers.push((await ask(path)).status);
              }
              answers.push(await (await post('/messages', { room, text: 'x', id: crypto.randomUUID() })).text());
              answers.push(await (await post('/login', { name: 'bob', password: 'a guess' })).text());
              return answers.join();
            }
            """,
            List.of(room, port));
    assertThat(answers)
        .isEqualTo(
            "403,".repeat(16) + "You are not a member of this room,This name has another password");

    List<String> refusals = new ArrayList<>();
    for (int node = 1; node <= 4; node++) {
      for (String path : List.of("/v1/stream/" + room, "/v1/streams", "/messages")) {
        refusals.add("403 " + TestNode.url(port + node) + path);
      }
    }
    refusals.add("400 " + TestNode.url(port) + "/messages");
    refusals.add("400 " + TestNode.url(port) + "/login");
    List<String> errors = new ArrayList<>();
    page.waitForCondition(
        () -> {
          errors.addAll(errorsExceptExpiries(browser));
          return errors.size() >= refusals.size();
        });
    assertThat(errors)
        .map(error -> error.replaceFirst(".* status of (\\d+) .* at (.*):\\d+:\\d+", "$1 $2"))
        .containsExactlyInAnyOrderElementsOf(refusals);
  }

  /** Starts the example with the jar under test. Returns the process id that it says to kill. */
  private long start(int port) throws IOException {
    Path replog = directory.resolve("replog");
    Files.writeString(
        replog,
        ReplogProcess.command(ReplogProcess.SMALL, List.of()).stream()
            .collect(joining("' '", "#!/bin/sh\nexec '", "' \"$@\"\n")));
    Files.setPosixFilePermissions(replog, PosixFilePermissions.fromString("rwx------"));
    Path copy = Files.createDirectory(directory.resolve("chat"));
    try (Stream<Path> files = Files.list(Path.of("examples/chat"))) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        Files.copy(file, copy.resolve(file.getFileName()));
      }
    }
    // in place of the installation that npm start makes
    Files.createSymbolicLink(
        copy.resolve("node_modules"), PrintedPrograms.LIBRARIES.resolve("node_modules"));
    Path output = directory.resolve("output");
    example =
        ReplogProcess.builder(
                List.of("node", "" + copy.resolve("start.js")),
                Map.of(
                    "PORT",
                    Integer.toString(port),
                    "REPLOG",
                    replog.toString(),
                    "TOKEN_SECONDS",
                    "6"))
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    Wait.untilAsserted(
        "the example is ready",
        PATIENCE,
        () -> assertThat(output).content().contains("Ctrl-C ends"));
    return Long.parseLong(
        Files.readString(output).replaceFirst("(?s).*chatting: +kill -9 (\\d+).*", "$1"));
  }

  private static Page signIn(Page page, String name) {
    page.setDefaultTimeout((double) PATIENCE.toMillis());
    page.fill("[name=name]", name);
    page.fill("[name=password]", "password of " + name);
    page.click("#login button");
    page.waitForSelector("nav button");
    return page;
  }

  private static void say(Page page, int room, String text) {
    page.locator("nav button").nth(room).click();
    type(page, text);
  }

  private static void type(Page page, String text) {
    page.fill("[name=text]", text);
    page.press("[name=text]", "Enter");
  }

  private static void assertShown(Page page, int room, String... expected) {
    page.locator("nav button").nth(room).click();
    Locator lines = page.locator("#lines p");
    lines.nth(expected.length - 1).waitFor();
    assertThat(lines.allTextContents())
        .map(line -> line.replaceFirst("^Bot [12]bob rolls a [1-6]$", ANSWER))
        .containsExactly(expected);
  }
}
