package io.replog.it.manual;

import static io.replog.it.harness.PrintedPrograms.blocks;
import static io.replog.it.harness.PrintedPrograms.replaced;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.Route;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.WaitForSelectorState;
import io.replog.it.harness.Answer;
import io.replog.it.harness.Chromium;
import io.replog.it.harness.Json;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Ports;
import io.replog.it.harness.PrintedPrograms;
import io.replog.it.harness.PrintedPrograms.Program;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import io.replog.it.harness.Wait;
import io.replog.trust.TestJwt;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Runs the programs of {@code docs/use/chats.md}, and its page in Chromium. Only addresses and
 * times differ from the printed text. Each test has a customer of its own.
 */
@Tag("slow")
@Timeout(400)
class ChatsGuideIT {
  private static final Duration PATIENCE = Duration.ofSeconds(90);
  private static final String GUIDE = "use/chats.md";
  private static final String TOKEN = "token-of-the-backend";
  private static final String PRINTED_URLS = "http://localhost:8080,http://localhost:8081";
  private static final Page.WaitForSelectorOptions ATTACHED =
      new Page.WaitForSelectorOptions().setState(WaitForSelectorState.ATTACHED);

  /** Sends one token for each line of input, and ignores its signal. An empty line ends it. */
  private static final String TYPED_MODEL =
      """
      import { createInterface } from "node:readline";
      const lines = createInterface(process.stdin)[Symbol.asyncIterator]();
      export async function* model() {
        for (let line; (line = (await lines.next()).value); ) yield line;
      }
      """;

  private static final String DEATH_AFTER_CLOSING =
      """
      import { Client } from "replog";
      const { closeStream } = Client.prototype;
      Client.prototype.closeStream = async function (...all) {
        await closeStream.apply(this, all);
        process.kill(process.pid, "SIGKILL");
      };
      """;

  /** Answers with all that it was given, and prints the question. */
  private static final String ECHOING_MODEL =
      """
      export async function* model(messages) {
        console.log(messages.at(-1).text);
        yield `(${messages.map(({ text }) => text)})`;
      }
      """;

  /** Hangs after its first token, once for each question, and ignores its signal. */
  private static final String HANGING_MODEL =
      """
      import { setTimeout as sleep } from "node:timers/promises";
      const asked = new Set(["quick"]);
      export async function* model(messages, signal) {
        const { text } = messages.at(-1);
        if (!asked.has(text)) {
          asked.add(text);
          signal.onabort = () => console.log(signal.reason.message);
          yield "stuck";
          await new Promise(() => {});
        }
        for (const token of text) yield await sleep(400, token);
      }
      """;

  private static final String ENDLESS_MODEL =
      """
      import { setTimeout as sleep } from "node:timers/promises";
      export async function* model() {
        console.log("begins");
        try {
          for (let number = 0; ; number++) yield await sleep(50, `${number} `);
        } finally {
          console.log("ends");
        }
      }
      """;

  @RegisterExtension static final Processes processes = Processes.ofAllTests();
  @AutoClose private static Chromium chromium;
  private static TestCluster single;
  private static Path secret;
  private static NodeApi site;

  @AutoClose private final PrintedPrograms programs = new PrintedPrograms(processes, Path.of(""));
  private TestCluster cluster = single;
  private NodeApi node = single.api();
  private String customer;
  private Page page;

  @BeforeAll
  static void startNode() throws IOException {
    assumeTrue(
        Files.exists(PrintedPrograms.LIBRARIES), "needs what src/build/outside-clients installs");
    chromium = Chromium.start();
    site = new NodeApi(TestNode.url(Ports.free()));
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    secret = Files.writeString(files.resolve("jwt-secret"), TestJwt.SECRET + "\n");
    Files.writeString(files.resolve("tokens"), "app append " + TOKEN);
    Files.writeString(files.resolve("secret"), "s".repeat(40));
    single = plan().secondaries(0).registering().make();
    single.master().start();
    single.master().awaitReady();
  }

  private static TestCluster.Plan plan() {
    return TestCluster.with(processes)
        .token(TOKEN)
        .setting("REPLOG_AUTH_JWT_SECRET_FILE", "" + secret)
        .setting("REPLOG_AUTH_TOKENS_FILE", "" + secret.resolveSibling("tokens"))
        .setting("REPLOG_CLUSTER_SECRET_FILE", "" + secret.resolveSibling("secret"))
        .setting("REPLOG_TLS_REQUIRED", "false")
        .setting("REPLOG_HTTP_ORIGINS", "" + site.url());
  }

  /** The workers of the next test must find no question of this one. */
  @AfterEach
  void closePageAndDeleteChats() {
    if (page != null) {
      Chromium.closeWindow(page);
    }
    if (cluster.equals(single)) {
      streams("chats/").forEach(name -> node.delete("/v1/stream/" + name));
    } else {
      cluster.nodes().forEach(one -> one.process().close());
    }
  }

  @Test
  void anAnswerAndTheListOfChatsSurviveATakeover() throws Exception {
    assertThat(printed("Run it", "sh", 0)).contains("--masters 2");
    assertThat(printed("Run it", "sh", 1)).contains("REPLOG_URL=" + PRINTED_URLS + " ");
    cluster = plan().masters(2).make();
    TestNode first = cluster.start().active();
    open("takeover", server());
    Program worker = worker(replaced(patientWorker(), "10_000", "60_000"), TYPED_MODEL);
    ask("Why?");
    worker.type("a1 ");
    awaitDraft("a1 ");

    first.process().kill();
    worker.type("a2 \n");
    awaitMessages("Why?", "a1 a2 ");
    assertThat(page.isVisible("#waiting")).isFalse();
    page.waitForSelector("[role=status]:empty", ATTACHED);

    page.reload();
    awaitChats(1);
    awaitMessages("Why?", "a1 a2 ");
    ask("And?");
    assertNoError();
  }

  @Test
  void aFrozenMasterHoldsUpNeitherANewWindowNorTheNextQuestion() throws Exception {
    cluster = plan().masters(2).make();
    TestNode first = cluster.start().active();
    open("stalled", replaced(server(), "15_000", "5000"));
    ask("a");

    first.process().pause();
    page.setDefaultTimeout(40_000); // the client alone waits 50 s for a silent node
    page.reload();
    awaitMessages("a");

    Wait.until(
        "the standby takes a question",
        Duration.ofSeconds(40),
        () -> post("/ask", Map.of("text", "b")).status() == 200);
  }

  @Test
  void anOutageShowsAndTheQuestionStaysInItsField() throws Exception {
    open("stranded", replaced(server(), "10_000", "3000"));
    worker(ECHOING_MODEL);
    ask("a");
    awaitMessages("a", "(a)");

    single.master().process().kill();
    try {
      page.waitForSelector("[role=status]:text('Reconnecting')");
      submit("b");
      assertThat(page.inputValue("input")).isEqualTo("b");
      page.waitForSelector("[role=alert]:has-text('no response from')");
      assertThat(page.inputValue("input")).isEqualTo("b");
    } finally {
      single.master().start();
      single.master().awaitReady();
    }
    page.waitForSelector("[role=status]:empty", ATTACHED);

    page.context().setOffline(true);
    page.click("#ask");
    page.waitForSelector("[role=alert]:text('Failed to fetch')");
    page.context().setOffline(false);
    page.click("#ask");
    awaitMessages("a", "(a)", "b", "(a,(a),b)");
    awaitAsked("b");
    assertThat(page.inputValue("input")).isEmpty();
  }

  @Test
  void aQuestionOrAnEditWhoseResponseIsLostIsStoredOnce() throws Exception {
    open("repeater", server());
    loseNextResponse(() -> submit("a"));
    page.reload();
    submit("a"); // in a new chat, and before the answer
    awaitAsked("a");
    Program worker = worker(ECHOING_MODEL);
    awaitMessages("a", "(a)");

    loseNextResponse(() -> submit("a"));
    awaitMessages("a", "(a)", "a", "(a,(a),a)");
    page.click("#ask"); // after the answer
    page.waitForFunction("!document.querySelector('input').value");

    loseNextResponse(() -> edit(1, "b"));
    page.evaluate("() => { window.prompt = (title, offered) => offered; }");
    page.locator("button:text-is('Edit')").last().click();
    awaitMessages("a", "(a)", "b", "(a,(a),b)");
    awaitIdlePool();
    assertThat(streams("chats/repeater/")).hasSize(2);
    assertThat(worker.drain()).containsExactly("a", "a", "b");
  }

  @Test
  void anAnswerResumesAfterAReloadAndSurvivesAKilledWorker() throws Exception {
    open("killed", server());
    Program first = worker(TYPED_MODEL);
    ask("Why?");
    first.type("a1 ");
    awaitDraft("a1 ");
    page.reload();
    awaitDraft("a1 ");
    assertThat(page.isVisible("#waiting")).isTrue();
    first.type("a2 ");
    awaitDraft("a1 a2 ");
    assertThat(post("/ask", Map.of("chat", chat(), "text", "And?")).expect(409).body())
        .isEqualTo("wait for the answer");

    first.process().destroyForcibly().waitFor();

    finishAsTheOnlyAnswer(successor());
  }

  @Test
  void aWorkerThatDiesAfterClosingItsStreamBlocksNothing() throws Exception {
    open("closed", server());
    Program first = worker(TYPED_MODEL + DEATH_AFTER_CLOSING);
    ask("Why?");
    first.type("a1 \n");
    first.process().waitFor();
    assertThat(firstAttempt().header("Stream-Closed")).hasValue("true");
    assertThat(types()).containsExactly("question", "attempt");
    awaitDraft("a1 ");

    Program second = worker(ECHOING_MODEL);
    awaitMessages("Why?", "a1 ");
    awaitIdlePool();
    assertThat(types()).containsExactly("question", "attempt", "answer");
    assertThat(second.drain()).as("the model's runs").isEmpty();
  }

  @Test
  void aFrozenWorkerThatWakesAfterItsLeaseChangesNothing() throws Exception {
    open("frozen", server());
    Program first = worker(TYPED_MODEL);
    ask("Why?");
    first.type("a1 ");
    awaitDraft("a1 ");
    signal("STOP", first);
    Program second = successor();

    first.type("a2 \n");
    signal("CONT", first);
    Wait.untilAsserted(
        "the master refuses the late answer",
        PATIENCE,
        () -> assertThat(first.errors()).contains("attempt 1 has failed"));
    assertThat(firstAttempt().body()).isEqualTo("[\"a1 \",\"a2 \"]");
    assertThat(firstAttempt().header("Stream-Closed")).hasValue("true");

    finishAsTheOnlyAnswer(second);
  }

  @Test
  void aModelThatAlwaysFailsDoesNotBlockTheChat() throws Exception {
    open("failing", server());
    worker(ECHOING_MODEL.replace("yield", "if (messages.at(-1).text === 'bad') throw 'no'; yield"));
    ask("bad");
    awaitMessages("bad", "No answer came. Please ask again.");
    assertThat(types()).filteredOn("attempt"::equals).hasSize(5);
    ask("good");
    awaitMessages("bad", "No answer came. Please ask again.", "good", "(bad,good)");
  }

  @Test
  void anEditForksTheChatAndNoOldQuestionIsAnsweredAgain() throws Exception {
    open("editor", server());
    Program worker = worker(ECHOING_MODEL);
    ask("a");
    awaitMessages("a", "(a)");
    ask("b");
    awaitMessages("a", "(a)", "b", "(a,(a),b)");
    String source = page.url();

    edit(1, "c");
    awaitMessages("a", "(a)", "c", "(a,(a),c)");
    awaitIdlePool();
    assertThat(types())
        .containsExactly("question", "attempt", "answer", "question", "attempt", "answer");
    edit(0, "d"); // an inherited question
    awaitMessages("d", "(d)");

    page.navigate(source);
    awaitMessages("a", "(a)", "b", "(a,(a),b)");
    awaitChats(3);
    awaitIdlePool();
    assertThat(worker.drain()).containsExactly("a", "b", "c", "d");
  }

  @Test
  void eightHangingQuestionsHoldUpNoOther() throws Exception {
    open("ninth", server());
    worker(HANGING_MODEL);
    for (int number = 0; number < 8; number++) {
      post("/ask", Map.of("text", "hang " + number)).expect(200);
    }
    Wait.until("eight answers begin", PATIENCE, () -> streams("answers/ninth/").size() == 8);
    ask("quick");
    awaitMessages("quick", "quick");
  }

  @Test
  void aSilentModelIsAskedAgainAndASlowOneIsNot() throws Exception {
    open("silent", server());
    Program worker = worker(replaced(printedWorker(), "30_000", "3000"), HANGING_MODEL);
    ask("four seconds");
    awaitMessages("four seconds", "four seconds");
    assertThat(types()).containsExactly("question", "attempt", "attempt", "answer");
    assertThat(worker.drain()).containsExactly("the model is silent");
  }

  @Test
  void closingItsStreamEndsAnAnswerWithTheTokensSoFar() throws Exception {
    open("stopper", server());
    Program worker = worker(ENDLESS_MODEL);
    ask("Count!");
    page.waitForSelector("#draft:has-text('0 1 2')");

    node.post("/v1/stream/" + events().get(1).text("stream"), "", "Stream-Closed", "true")
        .expect(204);

    awaitMessages("Count!", firstAttempt().body().replaceAll("[^0-9 ]", ""));
    assertThat(page.isVisible("#waiting")).isFalse();
    awaitIdlePool();
    assertThat(types()).containsExactly("question", "attempt", "answer");
    assertThat(worker.drain()).containsExactly("begins", "ends");
    assertThat(worker.errors()).doesNotContain("has failed");
  }

  @Test
  void aChatLoadsAndGoesOnAfterItsTokenHasFailed() throws Exception {
    open("patient", server());
    worker(ECHOING_MODEL);
    ask("a");
    awaitMessages("a", "(a)");

    Runnable repair = fail(url -> url.contains("/token?"));
    page.reload();
    page.waitForSelector("[role=status]:has-text('out of order')");
    repair.run();

    awaitMessages("a", "(a)");
    awaitChats(1);
    assertNoError();
    ask("b");
    awaitMessages("a", "(a)", "b", "(a,(a),b)");
  }

  @Test
  void aSlowQuestionIsAskedOnceAndSparesWhatIsTypedMeanwhile() throws Exception {
    open("hasty", server());
    Program worker = worker(ECHOING_MODEL);
    List<Route> held = new ArrayList<>();
    page.route("**/ask?*", held::add);
    page.fill("input", "a");
    page.dblclick("#ask");
    page.fill("input", "b");
    page.press("input", "Enter");
    page.waitForCondition(() -> !held.isEmpty());
    held.getFirst().resume();
    awaitMessages("a", "(a)");
    assertThat(held).hasSize(1);
    assertThat(page.inputValue("input")).isEqualTo("b");

    page.click("#ask");
    page.locator("input").press("End");
    page.locator("input").pressSequentially(" c");
    page.waitForCondition(() -> held.size() == 2);
    held.getLast().fulfill(new Route.FulfillOptions().setStatus(500).setBody("no server"));
    page.waitForSelector("[role=alert]:text('no server')");
    assertThat(page.inputValue("input")).isEqualTo("b c");

    page.click("#ask");
    page.locator("input").press("End");
    page.locator("input").pressSequentially("d");
    page.waitForCondition(() -> held.size() == 3);
    assertNoError();
    held.getLast().resume();
    awaitMessages("a", "(a)", "b c", "(a,(a),b c)");
    page.waitForSelector("#ask:enabled");
    assertThat(page.inputValue("input")).isEqualTo("d");
    assertThat(streams("chats/hasty/")).hasSize(1);
    assertThat(worker.drain()).containsExactly("a", "b c");
  }

  @Test
  void theHistoryScrollsUpToItsBeginningAlsoAfterAFailedRead() throws Exception {
    open("reader", server());
    String path = "/v1/stream/chats/reader/1-long";
    node.put(path, "").expect(201);
    List<String> texts = new ArrayList<>();
    for (int number = 0; number < 120; number++) {
      texts.add("text " + number);
      String type = number % 2 == 0 ? "question" : "answer";
      node.post(path, Json.object(Map.of("type", type, "text", texts.getLast()))).expect(204);
    }
    page.click("li a");
    awaitMessages(texts.subList(70, 120).toArray(String[]::new));

    Runnable repair = fail(url -> url.contains("before="));
    page.locator("#older").scrollIntoViewIfNeeded();
    page.waitForSelector("[role=status]:has-text('404')");
    assertThat(Chromium.isInView(page.locator("#older"))).isTrue();
    repair.run();

    awaitMessages(texts.subList(20, 120).toArray(String[]::new));
    assertNoError();
    page.evaluate("document.querySelector('#older').scrollIntoView()");
    awaitMessages(texts.toArray(String[]::new));
    assertThat(page.locator("#older").count()).isZero();

    ask("https://example.org/" + "x".repeat(300));
    assertThat(Chromium.isInView(page.locator("#waiting"))).isTrue();
    assertThat(page.locator("main").evaluate("(main) => main.scrollWidth - main.clientWidth"))
        .isEqualTo(0);
  }

  @Test
  void oneOfFortyChatsFitsAPhoneAndCanBeDeleted() throws Exception {
    open("many", server());
    worker(ECHOING_MODEL);
    for (int number = 0; number < 39; number++) {
      node.put("/v1/stream/chats/many/" + number + "-old", "").expect(201);
    }
    ask("stay");
    awaitMessages("stay", "(stay)");
    String staying = chat();
    page.click("#new");
    ask("go");
    awaitMessages("go", "(go)");
    awaitChats(41);
    page.setViewportSize(360, 640);
    assertThat(page.getAttribute("meta[name=viewport]", "content")).contains("device-width");
    for (String part : List.of("li a[href='#" + chat() + "']", ".answer", "#delete", "#ask")) {
      assertThat(Chromium.isInView(page.locator(part))).as(part).isTrue();
    }

    String deleted = page.url();
    page.evaluate("() => { window.confirm = () => true; }");
    page.click("#delete");
    page.waitForFunction("!location.hash && !document.querySelector('[role=alert]').textContent");
    awaitChats(40);
    awaitMessages();
    assertThat(streams("answers/many/")).singleElement().asString().contains(staying);

    page.navigate(deleted);
    page.waitForSelector("main:text-is('This chat no longer exists.')");
    assertThat(chat()).as("the next question begins a new chat").isEmpty();
    page.click("li a[href='#" + staying + "']");
    awaitMessages("stay", "(stay)");
    assertNoError();
  }

  @Test
  void gitIgnoresTheSecretsThatTheCommandsLeaveInTheCheckout() throws IOException {
    assertThat(printed("Run it", "sh", 0)).contains("> jwt-secret", "--data model-data");
    String git = "git --git-dir='%s'".formatted(processes.newDirectory("empty.git"));
    for (String file : List.of("jwt-secret", "model-data/security/token")) {
      String line = "%s init -q --bare; %s --work-tree=. check-ignore %s".formatted(git, git, file);
      assertThat(processes.shell(Map.of(), line).exitCode()).as(file).isZero();
    }
  }

  @Test
  void aKeptChatOutlivesBothTtlsWithItsAnswers() throws Exception {
    open("keeper", replaced(server(), "30 * 86_400_000", "8000"));
    String source = replaced(printedWorker(), "3_600_000", "8000");
    worker(source, printed("The worker", "js", 1));
    ask("stay");
    awaitMessages("stay", "You asked: stay");
    page.click("#keep");
    page.locator("li:has-text('kept')").waitFor();
    page.click("#new");
    ask("go");
    awaitMessages("go", "You asked: go");
    awaitChats(2);

    page.click("#new"); // no page reads a chat now
    Wait.until("one chat expires", PATIENCE, () -> streams("chats/keeper/").size() == 1);
    Wait.until("the attempts expire", PATIENCE, () -> streams("answers/keeper/").isEmpty());
    awaitChats(1);
    page.click("li:has-text('kept') a");
    awaitMessages("stay", "You asked: stay");
  }

  @Test
  void aCustomerSeesOnlyHerOwnChatsAsTextUntilSheIsDeleted() throws Exception {
    open("ann", server());
    Program worker = worker(TYPED_MODEL);
    worker.type("for Anna\n");
    String other =
        "chats/anna/" + post("/ask", "anna", Map.of("text", "secret")).expect(200).body();
    awaitIdlePool();
    String markup = "<img src=x onerror=alert(1)>";
    ask(markup);
    worker.type(markup);
    awaitDraft(markup);
    worker.type("");
    awaitMessages(markup, markup);
    edit(0, "fork");
    worker.type("before ");
    awaitDraft("before ");
    awaitChats(2);

    NodeApi user = new NodeApi(node.url(), post("/token", Map.of()).expect(200).body());
    user.get("/v1/streams?prefix=chats/ann/").expect(200);
    user.get("/v1/streams?prefix=chats/anna/").expect(403);
    user.get("/v1/stream/" + other).expect(403);
    post("/keep", Map.of("chat", "../anna/x")).expect(400);
    post("/ask", Map.of("text", " ")).expect(400);
    post("/ask", Map.of("id", "a/b", "text", "Hi")).expect(400);
    post("/ask", Map.of("chat", "absent", "text", "Hi")).expect(404);
    post("/ask", "ann/x", Map.of("text", "Hi")).expect(400);

    site.delete("/?customer=ann").expect(200);
    awaitChats(0);
    awaitMessages();
    worker.type("after\n");
    Wait.untilAsserted(
        "the running attempt ends", PATIENCE, () -> assertThat(worker.errors()).isNotEmpty());
    assertThat(streams("chats/")).containsExactly(other);
    assertThat(streams("answers/ann/")).isEmpty();
    assertThat(streams("answers/anna/")).hasSize(1);
  }

  /** Starts another worker, and waits until the page shows only that worker's first token. */
  private Program successor() throws IOException {
    Program worker = worker(TYPED_MODEL);
    worker.type("b1 ");
    awaitDraft("b1 ");
    return worker;
  }

  private void finishAsTheOnlyAnswer(Program successor) throws IOException {
    successor.type("b2 ");
    awaitDraft("b1 b2 ");
    awaitMessages("Why?");
    successor.type("");
    awaitMessages("Why?", "b1 b2 ");
    awaitDraft("");
    awaitIdlePool();
    assertThat(types()).containsExactly("question", "attempt", "attempt", "answer");
    page.reload();
    awaitMessages("Why?", "b1 b2 ");
    assertThat(page.textContent("#draft")).isEmpty();
    assertThat(page.isVisible("#waiting")).isFalse();
    assertNoError();
  }

  private void assertNoError() {
    assertThat(page.textContent("[role=alert]") + page.textContent("[role=status]")).isEmpty();
  }

  /**
   * Answers the page's requests for these URLs like a proxy that has lost its route. The library
   * does not repeat such a read. Returns the action that ends the fault.
   */
  private Runnable fail(Predicate<String> urls) {
    page.route(
        urls,
        route ->
            route.fulfill(
                new Route.FulfillOptions()
                    .setStatus(404)
                    .setHeaders(Map.of("Access-Control-Allow-Origin", "" + site.url()))
                    .setBody("out of order")));
    return () -> page.unroute(urls);
  }

  /** Lets the server store the action's question, and drops its response. */
  private void loseNextResponse(Runnable action) {
    List<Route> held = new ArrayList<>();
    page.route("**/ask?*", held::add);
    action.run();
    page.waitForCondition(() -> !held.isEmpty());
    assertThat(held.getFirst().fetch().status()).isEqualTo(200);
    held.getFirst().abort();
    page.unroute("**/ask?*");
    page.waitForSelector("#ask:enabled");
  }

  private void open(String name, String server) throws IOException {
    customer = name;
    Path html =
        Files.writeString(
            secret.resolveSibling("page.html"),
            replaced(printed("The page", "html", 0), PRINTED_URLS, urls()));
    start("server.mjs", server, "cp '%s' '%s' .".formatted(secret, html));
    Wait.until("the server listens", PATIENCE, () -> site.get("/replog/index.js").status() == 200);
    page = chromium.open(URI.create(site.url() + "/?customer=" + name), 800, ColorScheme.LIGHT);
    page.setDefaultTimeout((double) PATIENCE.toMillis());
  }

  private static String server() throws IOException {
    return replaced(printed("The server", "js", 0), "8090", "" + site.url().getPort());
  }

  private static String printedWorker() throws IOException {
    return printed("The worker", "js", 0);
  }

  /** Returns a worker that waits for the model's next token as long as a test may take. */
  private static String patientWorker() throws IOException {
    return replaced(printedWorker(), "30_000", "400_000");
  }

  private Program worker(String model) throws IOException {
    return worker(patientWorker(), model);
  }

  private Program worker(String source, String model) throws IOException {
    Path file = Files.writeString(Files.createTempFile(secret.getParent(), "model", ""), model);
    return start("worker.mjs", source, "cp '%s' model.mjs".formatted(file));
  }

  private Program start(String file, String source, String setup) throws IOException {
    return programs.start(
        file,
        source,
        "%s; REPLOG_URL=%s REPLOG_TOKEN=%s exec node %s".formatted(setup, urls(), TOKEN, file));
  }

  private String urls() {
    return cluster.masters().stream().map(master -> "" + master.url()).collect(joining(","));
  }

  private static void signal(String name, Program program) {
    String line = "kill -%s %d".formatted(name, program.process().pid());
    assertThat(processes.shell(Map.of(), line).exitCode()).isZero();
  }

  private static String printed(String heading, String language, int index) throws IOException {
    return blocks(GUIDE, heading, language).get(index);
  }

  private void ask(String text) {
    submit(text);
    awaitAsked(text);
  }

  private void submit(String text) {
    page.waitForLoadState();
    page.fill("input", text);
    page.press("input", "Enter");
  }

  private void awaitAsked(String text) {
    page.waitForFunction(
        "(text) => [...document.querySelectorAll('.question')].at(-1)?.textContent === text"
            + " && !document.querySelector('#ask').disabled",
        text);
  }

  private void edit(int question, String text) {
    page.evaluate("(text) => { window.prompt = () => text; }", text);
    page.locator("button:text-is('Edit')").nth(question).click();
  }

  private void awaitDraft(String text) {
    page.waitForFunction("(text) => document.querySelector('#draft')?.textContent === text", text);
  }

  private void awaitMessages(String... texts) {
    page.waitForFunction(
        "(texts) => JSON.stringify([...document.querySelectorAll('#history p')]"
            + ".map((one) => one.textContent)) === JSON.stringify(texts)",
        List.of(texts));
  }

  private void awaitChats(int count) {
    page.waitForFunction("(count) => document.querySelectorAll('li').length === count", count);
  }

  private void awaitIdlePool() {
    Wait.until(
        "the workers have finished every job",
        PATIENCE,
        () -> node.get("/v1/pools/answerer?prefix=chats/").json().number("appends") == 0);
  }

  private Answer post(String path, Map<String, String> body) {
    return post(path, customer, body);
  }

  private static Answer post(String path, String customer, Map<String, String> body) {
    Map<String, String> fields = new HashMap<>(body);
    fields.putIfAbsent("id", "1-" + UUID.randomUUID());
    return site.post(path + "?customer=" + customer, Json.object(fields));
  }

  private String chat() {
    return page.url().replaceFirst(".*#", "");
  }

  private List<Json> events() {
    return node.get("/v1/stream/chats/" + customer + "/" + chat()).expect(200).json().list();
  }

  private List<String> types() {
    return events().stream().map(event -> event.text("type")).toList();
  }

  private Answer firstAttempt() {
    return node.get("/v1/stream/" + events().get(1).text("stream")).expect(200);
  }

  private List<String> streams(String prefix) {
    return node.get("/v1/streams?prefix=" + prefix).expect(200).json().list("streams").stream()
        .map(stream -> stream.text("name"))
        .toList();
  }
}
