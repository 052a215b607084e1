package io.replog.it;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.ColorScheme;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs {@code examples/chat} in Chromium, and leaves screenshots in {@code target/screenshots}. */
@Tag("slow")
class ChatExampleIT {
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private final List<String> said = new ArrayList<>();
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
  void twoWindowsGoOnChattingWhenTheMasterIsKilled() throws IOException {
    assumeTrue(
        Files.exists(Path.of("examples/chat/node_modules")),
        "src/build/outside-clients has not installed the example");
    try (Chromium browser = Chromium.start()) {
      int port = Ports.free(5);
      long master = start(port);
      Page ada = browser.open(TestNode.url(port), 800, ColorScheme.LIGHT);
      Page bob = browser.open(TestNode.url(port), 360, ColorScheme.DARK);
      say(ada, "Ada", "Is anybody there? 👋");
      assertShown(ada, bob);
      say(bob, "<b>Bob</b>", "<img src=x onerror=alert(1)>");
      assertShown(ada, bob);
      assertThat(browser.newErrors()).isEmpty();

      assertThat(ProcessHandle.of(master).orElseThrow().destroyForcibly()).isTrue();
      for (int i = 1; i <= 5; i++) {
        say(ada, "Ada", "Message " + i + " during the takeover");
      }
      assertShown(ada, bob);
      say(bob, "Bob", "I have all five");
      assertShown(ada, bob);
      bob.reload();
      assertShown(ada, bob);

      assertThat(ada.textContent("#status")).isEqualTo("Connected to " + TestNode.url(port + 2));
      for (Page page : List.of(ada, bob)) {
        Chromium.assertAccessible(page, "the chat");
        page.screenshot(
            new Page.ScreenshotOptions()
                .setPath(Path.of("target/screenshots/chat-" + page.viewportSize().width + ".png")));
      }
    }
  }

  /** Starts the example with the jar under test. Returns the process id that it says to kill. */
  private long start(int port) throws IOException {
    Path replog = directory.resolve("replog");
    Files.writeString(
        replog,
        ReplogProcess.command(ReplogProcess.SMALL, List.of()).stream()
            .collect(joining("' '", "#!/bin/sh\nexec '", "' \"$@\"\n")));
    Files.setPosixFilePermissions(replog, PosixFilePermissions.fromString("rwx------"));
    Path output = directory.resolve("output");
    example =
        ReplogProcess.builder(
                List.of("node", "examples/chat/start.js"),
                Map.of("PORT", Integer.toString(port), "REPLOG", replog.toString()))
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

  private void say(Page page, String author, String text) {
    page.fill("[name=author]", author);
    page.fill("[name=text]", text);
    page.click("button");
    said.add(author + text);
  }

  private void assertShown(Page... pages) {
    for (Page page : pages) {
      page.locator("#lines p")
          .nth(said.size() - 1)
          .waitFor(new Locator.WaitForOptions().setTimeout((double) PATIENCE.toMillis()));
      assertThat(page.locator("#lines p").allTextContents()).isEqualTo(said);
    }
  }
}
