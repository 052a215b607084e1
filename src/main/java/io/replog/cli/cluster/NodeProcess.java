package io.replog.cli.cluster;

import io.replog.cli.terminal.CommandFailedException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The process of a node that {@code replog cluster} or {@code replog scenario} has started. The
 * process may have ended.
 */
public final class NodeProcess {
  /** Longer than a node waits for its open requests when it stops. */
  public static final Duration STOP_TIMEOUT = Duration.ofSeconds(25);

  private static final long MAX_LOG = 16L << 20;

  /** Exit code of a node that stopped in order after a SIGTERM. */
  private static final int STOPPED = 143;

  private final NodePlan plan;
  private final Process process;
  private final NodeOutputPrinter output;
  private boolean endKnown;

  private NodeProcess(NodePlan plan, Process process, NodeOutputPrinter output) {
    this.plan = plan;
    this.process = process;
    this.output = output;
  }

  /**
   * Starts a node. Appends its output to its log file. Whenever the file is larger than 16 MiB,
   * moves its content to {@code .log.1}.
   *
   * @param colorIndex selects the color of the node id before each log line, from 0
   * @param verbose whether to print log lines of all levels, also those below WARN
   */
  public static NodeProcess start(
      NodePlan plan,
      int colorIndex,
      LaunchCommand program,
      ChildEnvironment environment,
      boolean verbose)
      throws IOException {
    Path log = plan.log();
    if (Files.isSymbolicLink(log)) {
      throw new CommandFailedException(
          log + " is a symbolic link; refusing to write the node's log through it");
    }
    if (Files.exists(log) && Files.size(log) > MAX_LOG) {
      Files.move(log, NodeOutputPrinter.previous(log), StandardCopyOption.REPLACE_EXISTING);
    }
    long before = Files.exists(log) ? Files.size(log) : 0;
    List<String> command = new ArrayList<>(program.command());
    command.addAll(plan.arguments());
    command.addAll(List.of("--supervised-by", Long.toString(ProcessHandle.current().pid())));

    ProcessBuilder builder =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()));
    builder.environment().keySet().removeAll(environment.removedVariables());
    builder.environment().putAll(environment.addedVariables());
    Process process = builder.start();
    process.getOutputStream().close();
    NodeProcess node =
        new NodeProcess(
            plan, process, new NodeOutputPrinter(log, before, plan.id(), colorIndex, verbose));
    Thread.ofPlatform().daemon().name("log-of-" + plan.id()).start(node::limitLog);
    return node;
  }

  /** Runs until the process ends. The open channel also limits a file that somebody has deleted. */
  private void limitLog() {
    try (FileChannel log =
        FileChannel.open(
            plan.log(),
            StandardOpenOption.READ,
            StandardOpenOption.WRITE,
            LinkOption.NOFOLLOW_LINKS)) {
      while (!process.waitFor(1, TimeUnit.SECONDS)) {
        if (log.size() > MAX_LOG) {
          output.rotate(() -> rotate(log));
        }
      }
    } catch (IOException | InterruptedException e) {
      if (process.isAlive()) {
        System.err.println("replog: cannot limit the size of " + plan.log() + ": " + e);
      }
    }
  }

  /**
   * Copies the file and empties it, because the node would follow a file that is renamed. A line
   * that the node writes between the end of the copy and the truncation is lost.
   */
  private void rotate(FileChannel log) throws IOException {
    Path previous = NodeOutputPrinter.previous(plan.log());
    try {
      Files.deleteIfExists(previous);
      try (FileChannel copy =
          FileChannel.open(previous, StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE)) {
        long copied = 0;
        while (copied < log.size()) {
          copied += log.transferTo(copied, MAX_LOG, copy);
        }
        log.truncate(0);
      }
    } catch (IOException e) { // on a full disk, the entries need the room more than the output does
      log.truncate(0);
      System.err.println("replog: cannot keep the older output in " + previous + ": " + e);
    }
  }

  /** Returns the node in the JSON output of {@code replog cluster}. */
  Map<String, Object> json() {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", plan.id());
    json.put("kind", plan.kind().command());
    json.put("url", plan.url().toString());
    json.put("pid", pid());
    json.put("alive", isAlive());
    json.put("log", plan.log().toString());
    return json;
  }

  public NodePlan plan() {
    return plan;
  }

  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** Prints the new log lines since the last call. */
  public void printNewLogLines(PrintWriter out) {
    try {
      boolean more = true;
      while (more) {
        more = output.printNewLines(out);
      }
    } catch (IOException e) {
      // the log file was deleted
    }
  }

  /** Returns true once after the process has ended. */
  boolean hasNewlyEnded() {
    if (endKnown || process.isAlive()) {
      return false;
    }
    endKnown = true;
    return true;
  }

  /** Describes how the process ended. */
  String describeEnd() {
    int code = process.exitValue();
    if (code == STOPPED) {
      return "has stopped after a SIGTERM";
    }
    return code > 128 && code < 128 + 65
        ? "was killed (signal " + (code - 128) + ")"
        : "exited with code " + code;
  }

  /** Sends SIGTERM. */
  public void stop() {
    process.destroy();
  }

  /**
   * Stops these nodes, and kills those that have not ended after 25 s. Returns whether all ended
   * without being killed.
   */
  public static boolean stopAll(Collection<NodeProcess> nodes) throws InterruptedException {
    nodes.forEach(NodeProcess::stop);
    long until = System.nanoTime() + STOP_TIMEOUT.toNanos();
    boolean clean = true;
    for (NodeProcess node : nodes) {
      clean &= node.awaitEnd((until - System.nanoTime()) / 1_000_000);
    }
    return clean;
  }

  /**
   * Waits until the process ends. Kills it after the timeout. Returns whether it ended without
   * being killed.
   */
  public boolean awaitEnd(long millis) throws InterruptedException {
    if (process.waitFor(Math.max(0, millis), TimeUnit.MILLISECONDS)) {
      return true;
    }
    process.destroyForcibly().waitFor();
    return false;
  }
}
