package io.replog.cli.scenario;

import io.replog.client.Append;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A step of a scenario. {@link ScenarioReader} parses the steps, {@link ScenarioRunner} executes
 * them. Nodes are identified by their id, by {@code master} (the currently active master), or by
 * {@code sub1}, {@code sub2}, ... for the secondaries. {@code docs/reference/scenarios.md}
 * describes the syntax of each step.
 */
public sealed interface Step {
  /** Returns the line in the script, from 1. */
  int line();

  /** Returns the explanation for the user if the step passes, null for none. */
  default @Nullable String so() {
    return null;
  }

  /** Returns whether the step controls node processes or reads their log files. */
  default boolean needsProcesses() {
    return false;
  }

  default boolean needsFaults() {
    return false;
  }

  /** Begins a part of the scenario with a headline and an explanation. */
  record Say(int line, String headline, String text) implements Step {}

  /** Action on a node process. */
  enum ProcessAction {
    START("started"),
    STOP("stopped (SIGTERM)"),
    KILL("killed (SIGKILL)"),
    PAUSE("paused (SIGSTOP); its connections stay open"),
    RESUME("resumed (SIGCONT)");

    final String done;

    ProcessAction(String done) {
      this.done = done;
    }
  }

  /** Starts, stops or signals node processes. */
  record ControlProcess(int line, ProcessAction action, List<String> nodes) implements Step {
    @Override
    public boolean needsProcesses() {
      return true;
    }
  }

  /** A fault to inject. */
  sealed interface Fault {}

  /** Delays the storing of entries. */
  record Delay(Duration length) implements Fault {}

  /**
   * Lets requests fail: entries from the master on a secondary, appends on a master.
   *
   * @param share share of the requests, from 0 to 1
   * @param after whether they fail after the entries are stored
   */
  record Errors(double share, boolean after) implements Fault {}

  /** Drops a share (0 to 1) of the messages between nodes. */
  record Drop(double share) implements Fault {}

  /** Lets writes to the log fail as if the disk were full. */
  record DiskFull() implements Fault {}

  /** Lengthens each fsync. The pace does not apply, because conditions have fixed limits. */
  record FsyncDelay(Duration length) implements Fault {}

  /**
   * Cuts the connections to other nodes in both directions. An empty list means all other nodes.
   */
  record Partition(List<String> from) implements Fault {}

  /** Injects a fault into nodes. */
  record InjectFault(int line, Fault fault, List<String> nodes) implements Step {
    @Override
    public boolean needsFaults() {
      return true;
    }
  }

  /** Removes all faults of nodes. An empty list means all nodes. */
  record Heal(int line, List<String> nodes) implements Step {
    @Override
    public boolean needsFaults() {
      return true;
    }
  }

  /** Waits. */
  record Wait(int line, Duration length) implements Step {}

  /**
   * Appends messages.
   *
   * @param to the node to append to
   * @param as name of the append, to check its response in a later step; null to wait for the
   *     response
   * @param so explanation for the user if the response is as expected
   */
  record Post(
      int line,
      Append append,
      String to,
      @Nullable String as,
      ExpectedResponse expected,
      @Nullable String so)
      implements Step {}

  /** Checks that a named append has no response yet. */
  record Waits(int line, String name, @Nullable String so) implements Step {}

  /** Waits for the response to a named append and checks it. */
  record Answered(int line, String name, ExpectedResponse expected, @Nullable String so)
      implements Step {}

  /**
   * Reads the messages of nodes.
   *
   * @param expected null to only print them
   */
  record ReadMessages(
      int line,
      List<String> nodes,
      @Nullable String concern,
      @Nullable ExpectedMessages expected,
      @Nullable String so)
      implements Step {}

  /**
   * Expected messages on a node. Fields that are null or empty are not checked.
   *
   * @param messages the exact list
   * @param beginningOf a list that must begin with the messages on the node
   * @param contains messages that must be on the node
   * @param without messages that must not be on the node
   */
  record ExpectedMessages(
      @Nullable List<String> messages,
      @Nullable List<String> beginningOf,
      List<String> contains,
      List<String> without,
      Duration within) {}

  /** Checks the status of a node. The keys of {@code expected} are those of {@code StatusFact}. */
  record Status(
      int line, String node, Map<String, String> expected, Duration within, @Nullable String so)
      implements Step {}

  /** Checks that the logs of all nodes have equal hashes. */
  record Equal(int line, Duration within, @Nullable String so) implements Step {}

  /** Checks that a node has logged a line that contains this text. */
  record Logged(int line, String node, String text, Duration within, @Nullable String so)
      implements Step {
    @Override
    public boolean needsProcesses() {
      return true;
    }
  }

  /**
   * Starts a background client that appends one message after the other and retries until each
   * succeeds.
   */
  record Write(int line, String name, String w, Duration every) implements Step {}

  /**
   * Stops a background client and checks that every acknowledged message is in the log, once and in
   * order.
   *
   * @param count number of acknowledged messages to wait for first
   * @param silence maximum time between two acknowledged messages, null for no limit
   */
  record Written(
      int line,
      String name,
      long count,
      @Nullable Duration silence,
      Duration within,
      @Nullable String so)
      implements Step {}
}
