package io.replog.it.harness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Browser;
import com.microsoft.playwright.BrowserContext;
import com.microsoft.playwright.BrowserType;
import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.Playwright;
import com.microsoft.playwright.options.ColorScheme;
import com.microsoft.playwright.options.ReducedMotion;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The installed Chromium, and the errors and warnings that its pages log. The tests download no
 * browser.
 */
public final class Chromium implements AutoCloseable {
  private static final Path PROGRAM = Path.of("/usr/bin/chromium");

  /** The same engine without the browser's own windows, which cost more than the pages do. */
  private static final Path SHELL = Path.of("/usr/bin/chromium-headless-shell");

  private static final double PATIENCE_MS = 60_000;

  private final Playwright playwright;
  private final Browser browser;
  private final List<String> newErrors = new CopyOnWriteArrayList<>();

  private Chromium(List<String> arguments) {
    playwright =
        Playwright.create(
            new Playwright.CreateOptions().setEnv(Map.of("PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD", "1")));
    browser =
        playwright
            .chromium()
            .launch(
                new BrowserType.LaunchOptions()
                    .setExecutablePath(Files.isExecutable(SHELL) ? SHELL : PROGRAM)
                    .setArgs(arguments));
  }

  /**
   * Starts Chromium. Skips the test, with a message, if Chromium is not installed.
   *
   * @param arguments further command-line arguments
   */
  public static Chromium start(String... arguments) {
    assumeTrue(
        Files.isExecutable(PROGRAM),
        "the pages are not tested: there is no " + PROGRAM + " (apt-get install chromium)");
    return new Chromium(List.of(arguments));
  }

  /** Opens a page in a new window of this width, without cookies or stored data. */
  public Page open(URI url, int width, ColorScheme colours) {
    BrowserContext context =
        browser.newContext(
            new Browser.NewContextOptions()
                .setViewportSize(width, 900)
                .setColorScheme(colours)
                .setReducedMotion(ReducedMotion.REDUCE));
    context.setDefaultTimeout(PATIENCE_MS);
    Page page = context.newPage();
    page.onPageError(newErrors::add);
    page.onConsoleMessage(
        message -> {
          if (message.type().equals("error") || message.type().equals("warning")) {
            newErrors.add(message.text() + " at " + message.location());
          }
        });
    page.onDialog(
        dialog -> {
          newErrors.add("dialog: " + dialog.message());
          dialog.dismiss();
        });
    page.navigate(url.toString());
    return page;
  }

  /**
   * Closes a page's window. Playwright fails if it intercepts a request meanwhile, so the routes go
   * first. And the page's scripts end before that, or their requests would bypass the routes.
   */
  public static void closeWindow(Page page) {
    for (Page open : page.context().pages()) {
      open.navigate("about:blank");
      open.unrouteAll();
    }
    page.context().close();
  }

  /** Returns the warnings and errors that pages logged to the console since the last call. */
  public List<String> newErrors() {
    List<String> all = List.copyOf(newErrors);
    newErrors.clear();
    return all;
  }

  /** Waits for the element, and returns whether the user sees a part of it without scrolling. */
  public static boolean isInView(Locator element) {
    return (Boolean)
        element.evaluate(
            """
            (element) => new Promise((resolve) => new IntersectionObserver(
              ([entry]) => resolve(entry.isIntersecting)).observe(element))
            """);
  }

  /** Fails if axe finds an accessibility problem in the page's current state. */
  public static void assertAccessible(Page page, String which) {
    if (page.evaluate("typeof axe").equals("undefined")) {
      page.evaluate(axe());
    }
    Object violations =
        page.evaluate(
            "async () => (await axe.run({resultTypes: ['violations']})).violations.map("
                + "v => v.id + ': ' + v.nodes.map("
                + "n => n.target + ' ' + n.failureSummary).join('; '))");
    assertThat((List<?>) violations).as(which).isEmpty();
  }

  /**
   * Fails unless the page is accessible and fits its window: wide and narrow, light and dark.
   * {@code -Ddashboard.screenshots=true} leaves screenshots in {@code target/screenshots}.
   */
  public static void assertAccessibleAtEverySize(Page page, String which) {
    for (int width : List.of(400, 1280)) {
      page.setViewportSize(width, 900);
      for (ColorScheme colours : List.of(ColorScheme.DARK, ColorScheme.LIGHT)) {
        String name = "%s-%d-%s".formatted(which, width, colours);
        page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(colours));
        assertAccessible(page, name);
        assertThat(page.evaluate("document.documentElement.scrollWidth")).as(name).isEqualTo(width);
        if (Boolean.getBoolean("dashboard.screenshots")) {
          page.screenshot(
              new Page.ScreenshotOptions()
                  .setFullPage(true)
                  .setPath(Path.of("target", "screenshots", name + ".png")));
        }
      }
    }
  }

  private static String axe() {
    try (InputStream script = Page.class.getResourceAsStream("/axe.min.js")) {
      return new String(Objects.requireNonNull(script).readAllBytes(), UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    browser.close();
    playwright.close();
  }
}
