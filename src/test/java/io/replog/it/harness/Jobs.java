package io.replog.it.harness;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.Application;
import io.replog.cli.Commands;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.Claim;
import io.replog.client.ClientException;
import io.replog.client.NamedStream;
import io.replog.client.Pools;
import io.replog.client.ReplogClient;
import io.replog.client.Worker;
import java.io.StringWriter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The jobs of the reader {@code r}, through the Java library and the commands, at one node. */
public record Jobs(TestNode node) {
  /** Creates streams with one append each, which has the stream's name. */
  public void create(String... names) throws ClientException {
    try (var client = new ReplogClient(node.url())) {
      for (String name : names) {
        client.stream(name)
            .appendWith(
                NamedStream.AppendOptions.NONE.withCreate(true),
                "text/plain",
                name.getBytes(UTF_8));
      }
    }
  }

  /** Runs a worker for so many pages. Returns each page as NAME:ATTEMPT, and the warnings. */
  public List<String> work(
      String prefix, Worker.Options options, int pages, Function<Claim, Claim.Result> handler)
      throws ClientException {
    List<String> seen = new CopyOnWriteArrayList<>();
    var worker = new AtomicReference<Worker>();
    try (var client = new ReplogClient(node.url())) {
      worker.set(
          client.worker(
              "r",
              prefix,
              options,
              new Claim.Handler() {
                private int left = pages;

                @Override
                public Claim.Result handle(Claim claim) {
                  seen.add(claim.stream() + ":" + claim.attempt());
                  if (--left == 0) {
                    worker.get().drain(Duration.ofMinutes(1));
                  }
                  return handler.apply(claim);
                }

                @Override
                public void onWarning(String stream, String text, @Nullable Throwable cause) {
                  seen.add(text);
                }
              }));
      worker.get().run();
    }
    return seen;
  }

  /** Throws a wait in the next pages. */
  public List<String> hold(String prefix, int pages, io.replog.client.Wait wait)
      throws ClientException {
    return work(
        prefix,
        Worker.Options.DEFAULT,
        pages,
        _ -> {
          throw wait;
        });
  }

  public List<String> finish(String prefix, int pages) throws ClientException {
    return work(prefix, Worker.Options.DEFAULT, pages, _ -> Claim.Result.DONE);
  }

  /** Returns the streams in one of the states that a master lists, as NAME:STATE:ATTEMPT. */
  public List<String> held(String prefix) throws ClientException {
    List<String> held = new ArrayList<>();
    try (var client = new ReplogClient(node.url())) {
      for (var state : Pools.State.values()) {
        for (var one : client.pools().show("r", prefix, state, null).value().behind()) {
          held.add(one.name() + ":" + one.state() + ":" + one.attempt());
        }
      }
    }
    return held;
  }

  /** Runs a command in this process, and returns what a terminal gets. */
  public String replog(int exitCode, String line) {
    var text = new StringWriter();
    var terminal = new TerminalWriter(text);
    String[] words = (line + " --url " + node.url()).split(" ", -1);
    int code =
        Commands.commandLine(new Application(), null, words)
            .setOut(terminal)
            .setErr(terminal)
            .execute(words);
    assertThat(code).as("%s: %s", line, text).isEqualTo(exitCode);
    return text.toString();
  }
}
