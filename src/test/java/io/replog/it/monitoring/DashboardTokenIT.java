package io.replog.it.monitoring;

import static com.microsoft.playwright.assertions.PlaywrightAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import io.replog.it.harness.Chromium;
import io.replog.it.harness.NodeApi;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import io.replog.it.harness.TestNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The dashboard of a cluster that requires a token. */
@Timeout(120)
@Tag("slow")
class DashboardTokenIT {
  private static final String READER = "reader-token-0123456789";
  private static final String WRITER = "writer-token-0123456789";
  private static final String OPERATOR = "operator-token-0123456789";
  private static final String SCRAPER = "scraper-token-0123456789";
  private static final String SHOP = "shop-token-0123456789";

  /** Console messages that the browser itself writes for error responses. */
  private static final Pattern REFUSALS =
      Pattern.compile("(?s).*(status of (401|403) |ERR_INCOMPLETE_CHUNKED_ENCODING).*");

  private static final String WATCH_FOR_OUTAGE =
      """
      () => {
        window.sawOutage = false;
        new MutationObserver(() => {
          sawOutage ||= /does not answer|no master leads/i.test(document.body.innerText);
        }).observe(document.body, { subtree: true, childList: true, characterData: true });
      }
      """;

  @RegisterExtension static final Processes processes = Processes.ofAllTests();

  private static Chromium chromium;
  private static Path tokens;
  private static TestNode master;
  private static TestNode secondary;

  @BeforeAll
  static void start() throws IOException {
    chromium = Chromium.start();
    PlaywrightAssertions.setDefaultAssertionTimeout(30_000);
    Path files = Files.createDirectories(processes.newDirectory("trust"));
    tokens = files.resolve("tokens");
    writeTokens("writer append " + WRITER);
    Path secret =
        Files.writeString(files.resolve("secret"), "the secret of this cluster, long enough\n");
    TestCluster cluster =
        TestCluster.with(processes)
            .secondaries(1)
            .faults()
            .setting("REPLOG_AUTH_TOKENS_FILE", tokens.toString())
            .setting("REPLOG_CLUSTER_SECRET_FILE", secret.toString())
            .setting("REPLOG_TLS_REQUIRED", "false")
            .make();
    cluster.nodes().forEach(TestNode::start);
    cluster.nodes().forEach(TestNode::awaitReady);
    master = cluster.master();
    secondary = cluster.secondary(0);
  }

  @AfterAll
  static void stop() {
    if (chromium != null) {
      chromium.close();
    }
  }

  private static void writeTokens(String... more) throws IOException {
    String lasting =
        "reader read %s%nscraper metrics %s%nshop append %s streams=orders/%nops operate %s%n"
            .formatted(READER, SCRAPER, SHOP, OPERATOR);
    Files.writeString(tokens, lasting + String.join("\n", more) + "\n");
  }

  private static Page open(int width) {
    return chromium.open(master.url(), width, ColorScheme.LIGHT);
  }

  private static void show(Page page, String token) {
    page.locator("#token").fill(token);
    page.keyboard().press("Enter");
  }

  @Test
  void thePageAsksForATokenAndWorksWithOne() throws IOException {
    Page page = open(1280);
    Locator why = page.locator("#token-why");
    assertThat(why).hasText("This cluster requires a token.");
    assertThat(page.locator("#token")).isFocused();
    assertThat(page.locator("main section:visible")).hasCount(1);
    assertThat(page.locator("[data-node]")).hasCount(0);
    Chromium.assertAccessible(page, "without a token");

    show(page, "nobody-knows-this-one");
    assertThat(why).containsText("unknown token");
    assertThat(page.locator("[data-node]")).hasCount(0);
    show(page, "no token at all");
    assertThat(why).containsText("A token has 1 to 1024 letters");

    show(page, READER);
    for (String node : List.of("master-0", "secondary-0")) {
      assertThat(page.locator("[data-node=" + node + "]")).containsText("healthy");
    }
    assertThat(page.locator("#access")).isHidden();
    assertThat(page.locator("#append-hint")).containsText("the role append");
    assertThat(page.locator("#append :enabled")).hasCount(0);
    assertThat(page.locator("#faults-role")).isVisible();
    assertThat(page.locator("#faults-role")).containsText("the role operate");
    assertThat(page.locator(":is(#faults, #quick) :is(input, button):enabled")).hasCount(0);
    Chromium.assertAccessible(page, "with the role read");

    page.locator("#token-open").click();
    assertThat(page.locator("#token")).isFocused();
    page.evaluate(WATCH_FOR_OUTAGE);
    show(page, "a-mistyped-token");
    assertThat(why).containsText("unknown token");
    show(page, WRITER);
    page.locator("#message").fill("by a writer");
    page.locator("#send").click();
    assertThat(page.locator("#answers li").first().locator(".result")).containsText("201");
    // the other node's log and the timeline need the token too
    Locator newest = page.locator("#logs tbody tr").first().locator("td");
    assertThat(newest).hasText(new String[] {"by a writer", "by a writer"});
    assertThat(page.locator("[data-lane=secondary-0]")).containsText("durable");
    assertThat(page.evaluate("sawOutage")).isEqualTo(false);
    assertThat(page.locator("#faults-role")).isVisible();

    assertThat(page.evaluate("[location.href, document.cookie, ...Object.values(localStorage)]"))
        .asString()
        .doesNotContain(READER, WRITER);
    page.reload();
    assertThat(page.locator("[data-node=master-0]")).containsText("healthy");

    // after the token is revoked, the page hides the log and asks for another token
    writeTokens();
    assertThat(why).containsText("unknown token");
    assertThat(page.locator("main section:visible")).hasCount(1);
    show(page, READER);
    assertThat(page.locator("#access")).isHidden();
    assertThat(page.locator("[data-node=secondary-0]")).isVisible();

    page.locator("#token-open").click();
    page.locator("#forget").click();
    assertThat(why).hasText("This cluster requires a token.");
    assertThat(page.evaluate("sessionStorage.length")).isEqualTo(0);
    page.context().close();
    assertThat(chromium.newErrors()).allMatch(text -> REFUSALS.matcher(text).matches());
  }

  @Test
  void aTokenThatLacksAPermissionIsToldSoAndSeesWhatItMay() {
    NodeApi shop = new NodeApi(master.url(), SHOP);
    shop.put("/v1/stream/orders/1", "1").expect(201);
    shop.post("/v1/claims/shipper?prefix=orders/", "").expect(200);
    Page page = chromium.open(master.url().resolve("/?view=workers"), 1280, ColorScheme.LIGHT);

    show(page, SCRAPER);
    assertThat(page.locator("#banner")).containsText("permission required: read");
    assertThat(page.locator("#pools")).containsText("permission required: read");
    assertThat(page.locator("#stuck")).isEmpty();

    page.locator("#token-open").click();
    show(page, SHOP);
    assertThat(page.locator("#banner")).containsText("whose names begin with orders/");
    assertThat(page.locator("#behind")).containsText("orders/1");
    Chromium.assertAccessible(page, "with a prefix token");
    page.locator("[data-view=streams]").click();
    assertThat(page.locator("#streams a")).hasText("orders/1");

    // the relay of a secondary passes the token's role on
    page.navigate(secondary.url() + "/?view=workers");
    show(page, READER);
    page.locator("#behind a").click();
    page.locator("#skip").click();
    page.locator("#question-yes").click();
    assertThat(page.locator("#job-result")).containsText("Skipped.");

    // the role operate gets other texts for the same entries
    page.locator("[data-view=replication]").click();
    assertThat(page.locator("#logs")).containsText("stream or compaction");
    page.locator("#token-open").click();
    show(page, OPERATOR);
    assertThat(page.locator("#logs").getByText("stream orders/1 created")).hasCount(2);
    assertThat(page.locator("#logs")).not().containsText(Pattern.compile("differs|or compaction"));
    page.context().close();
    assertThat(chromium.newErrors()).allMatch(text -> REFUSALS.matcher(text).matches());
  }

  /** Another program may listen at the URL, and its page would ask for the token. */
  @Test
  void thePageLinksOnlyToSecondariesThatTheMasterReaches() {
    Page page = open(1280);
    show(page, READER);
    Locator link = page.locator("[data-node=secondary-0] a");
    assertThat(link).hasCount(1);

    secondary.process().kill();
    try {
      assertThat(link).hasCount(0);
    } finally {
      page.context().close();
      chromium.newErrors(); // of the page's requests for the stopped node
      secondary.start();
      secondary.awaitReady();
    }
  }

  @Test
  void theTokenFormFitsASmallScreen() {
    Page page = open(400);
    assertThat(page.locator("#token")).isVisible();
    Chromium.assertAccessible(page, "400");
    assertThat(page.evaluate("document.documentElement.scrollWidth")).isEqualTo(400);
    page.context().close();
    assertThat(chromium.newErrors()).allMatch(text -> REFUSALS.matcher(text).matches());
  }
}
