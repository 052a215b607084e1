package io.replog.cli.client;

import io.replog.cli.terminal.CommandFailedException;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.OutputFormat;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.client.Append;
import io.replog.client.Appended;
import io.replog.client.ClientException;
import io.replog.client.ClusterView;
import io.replog.client.ProblemException;
import io.replog.client.Read;
import io.replog.client.ReplogClient;
import io.replog.client.UnreachableException;
import java.io.IOException;
import java.io.PrintWriter;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes the input lines of {@code replog client} one after the other. Each line is finished
 * before the next is read.
 */
final class ClientSession implements AutoCloseable {
  static final List<String> HELP =
      List.of(
          "TEXT                 appends TEXT as a message",
          "w=N TEXT             appends TEXT and waits until N nodes have it; also w=majority,"
              + " w=all",
          "w= TEXT              appends TEXT even if it is a command, such as 'w= list'",
          "list                 prints the messages on the node of --url",
          "list master          prints the messages on the active master",
          "list NAME            prints the messages on the node with this id, such as secondary-1",
          "list1, list sub1     prints the messages on the first secondary; list2, list sub2: the"
              + " second, ...",
          "status               prints the status of the cluster",
          "quit, exit, Ctrl-D   ends the session; Ctrl-C stops waiting for a response (the message"
              + " may still be appended)");

  private final Supplier<ReplogClient> connect;
  private final @Nullable Duration timeout;
  private final OutputFormat output;
  private final PrintWriter out;
  private final PrintWriter err;
  private ReplogClient client;

  /**
   * @param connect creates a client of the first node that answers
   * @param timeout how long an append waits for its write concern, null for no limit
   */
  ClientSession(
      Supplier<ReplogClient> connect,
      @Nullable Duration timeout,
      OutputFormat output,
      PrintWriter out,
      PrintWriter err) {
    this.connect = connect;
    this.client = connect.get();
    this.timeout = timeout;
    this.output = output;
    this.out = out;
    this.err = err;
  }

  /**
   * Executes all lines. Returns the highest exit code of a line if the lines come from a file or a
   * pipe. Returns 0 if the user typed them, because the user has seen the errors.
   */
  int run(LineSource lines) {
    int worst = ExitCodes.DONE;
    if (lines.isInteractive() && output == OutputFormat.text) {
      out.println(
          "Each line is appended as a message to "
              + client.url()
              + ". Type help for other commands.");
    }
    while (true) {
      ClientLine line;
      try {
        String text = lines.next();
        if (text == null) {
          break;
        }
        line = ClientLine.parse(text);
        String meant = lines.isInteractive() ? mistypedCommand(text.strip()) : null;
        if (meant != null) {
          line =
              new ClientLine.Invalid(
                  "not appended: did you mean '%s'? To append the message, type 'w= %s'"
                      .formatted(meant, text));
        }
      } catch (IOException e) {
        throw new CommandFailedException(
            "cannot read a line; it was not appended: " + e.getMessage());
      }
      if (line instanceof ClientLine.Quit) {
        break;
      }
      worst = Math.max(worst, answer(line));
      out.flush();
      err.flush();
    }
    return lines.isInteractive() ? ExitCodes.DONE : worst;
  }

  /** Returns the command that a user probably means with this line, null for other lines. */
  private static @Nullable String mistypedCommand(String line) {
    return switch (line) {
      case "ls", "lst", "lsit" -> "list";
      case "stat", "stats", "staus" -> "status";
      case "h", "hlep" -> "help";
      case "q", "logout" -> "quit";
      default -> null;
    };
  }

  /** Executes a line. Tries another node if the node has not received the request. */
  private int answer(ClientLine line) {
    try {
      try {
        return execute(line);
      } catch (UnreachableException e) {
        if (!e.url().equals(client.url())) {
          throw e; // 'list NAME' asks another node
        }
        client.close();
        client = connect.get();
        return execute(line);
      }
    } catch (ClientException e) {
      if (Thread.interrupted()) {
        return fail(
            line instanceof ClientLine.AppendMessage
                ? "stopped waiting; the message may be in the log: check with list"
                : "interrupted");
      }
      return fail(
          e.isOutcomeUnknown()
              ? Failure.message(e) + "; the message may be in the log: check with list"
              : Failure.text(e));
    }
  }

  private int execute(ClientLine line) throws ClientException {
    return switch (line) {
      case ClientLine.AppendMessage message -> append(message);
      case ClientLine.ListMessages messages -> list(messages.node());
      case ClientLine.Status() -> {
        status(client.cluster());
        yield ExitCodes.DONE;
      }
      case ClientLine.Help() -> {
        HELP.forEach((output == OutputFormat.json ? err : out)::println);
        yield ExitCodes.DONE;
      }
      case ClientLine.Invalid wrong -> fail(wrong.why());
      case ClientLine.Empty(), ClientLine.Quit() -> ExitCodes.DONE;
    };
  }

  @Override
  public void close() {
    client.close();
  }

  private void status(ClusterView view) {
    if (output == OutputFormat.json) {
      TerminalWriter.escaping(out).println(view.json().strip());
    } else {
      StatusTable.print(client, view, false, out);
    }
  }

  private int fail(String why) {
    TerminalWriter.escaping(err).println("replog: " + why);
    return ExitCodes.FAILED;
  }

  /**
   * Appends a message with a random idempotency key, so that the client can retry after a lost
   * response without a duplicate.
   */
  private int append(ClientLine.AppendMessage message) throws ClientException {
    String key = UUID.randomUUID().toString();
    Appended appended;
    try {
      appended = append(message.text(), withinTheCopies(message.w()), key);
    } catch (ProblemException e) {
      Long copies = number(e.problem().facts().get("copies"));
      String w = message.w();
      if (e.problem().status() != 400 || copies == null || isAtMost(w, copies)) {
        throw e;
      }
      appended = append(message.text(), "all", key);
    }
    TerminalWriter.escaping(out)
        .println(
            output == OutputFormat.json
                ? appended.json().strip()
                : AppendedText.describe(appended));
    if (appended.satisfied()) {
      return ExitCodes.DONE;
    }
    err.println("replog: " + AppendedText.describeTimeout(appended));
    return ExitCodes.NOT_IN_TIME;
  }

  private Appended append(String text, @Nullable String w, String key) throws ClientException {
    return AppendProgress.append(client, new Append(List.of(text), w, null, timeout, key), err);
  }

  /**
   * Returns {@code all} for a number above the cluster's number of copies, else the unchanged write
   * concern.
   */
  private @Nullable String withinTheCopies(@Nullable String w) throws ClientException {
    Long wanted = number(w);
    if (wanted == null || wanted == 1) {
      return w;
    }
    ClusterView.Quorum quorum = client.cluster().quorum();
    Long copies = quorum == null ? null : quorum.copies();
    return copies != null && wanted > copies ? "all" : w;
  }

  private static boolean isAtMost(@Nullable String w, long copies) {
    Long wanted = number(w);
    return wanted == null || wanted <= copies;
  }

  private static @Nullable Long number(@Nullable String text) {
    return text != null && text.matches("\\d{1,18}") ? Long.valueOf(text) : null;
  }

  private int list(@Nullable String node) throws ClientException {
    if (node == null) {
      return list(client, client.cluster().node());
    }
    ClusterView view = asTheMasterSeesIt();
    Named found = find(view, node);
    if (found == null) {
      return fail(
          ("unknown node '%s'; known are master%s. To append the line as a message, type 'w= list"
                  + " %s'")
              .formatted(node, names(view), node));
    }
    try (ReplogClient other =
        found.isProven() ? client.at(found.url()) : client.atUnproven(found.url())) {
      return list(other, found.name());
    }
  }

  private int list(ReplogClient from, String name) throws ClientException {
    if (output == OutputFormat.json) {
      from.copyTo(new Read(0, null, null), TerminalWriter.escaping(out));
      out.println();
      return ExitCodes.DONE;
    }
    long[] count = {0};
    from.read(
        new Read(0, null, null),
        entry -> {
          count[0]++;
          out.println(entry.sequence() + "  " + TerminalWriter.escapeLine(out, entry.message()));
        });
    String node = TerminalWriter.escapeLineFeeds(name);
    TerminalWriter.escaping(out)
        .println(
            switch ((int) Math.min(2, count[0])) {
              case 0 -> node + " has no messages";
              case 1 -> node + " has 1 message";
              default -> node + " has " + count[0] + " messages";
            });
    return ExitCodes.DONE;
  }

  /**
   * @param isProven false for a secondary that the master does not reach at this URL
   */
  private record Named(String name, URI url, boolean isProven) {}

  /**
   * Returns the cluster's status from the active master, because other nodes do not know all nodes.
   */
  private ClusterView asTheMasterSeesIt() throws ClientException {
    ClusterView view = client.cluster();
    ClusterView.Active active = view.active();
    String master = active == null ? null : active.url();
    if (active == null || master == null || view.node().equals(active.node())) {
      return view;
    }
    try (ReplogClient other = client.at(URI.create(master))) {
      return other.cluster();
    }
  }

  private @Nullable Named find(ClusterView view, String node) {
    ClusterView.Active active = view.active();
    String master = active == null ? null : active.url();
    String masterName = active == null ? null : active.node();
    if (master != null && (node.equals("master") || node.equals(masterName))) {
      return new Named(masterName == null ? "master" : masterName, URI.create(master), true);
    }
    if (node.equals(view.node())) {
      return new Named(node, client.currentUrl(), true);
    }
    Long place = number(node);
    List<ClusterView.NodeView> nodes = view.nodes();
    for (int i = 0; i < nodes.size(); i++) {
      ClusterView.NodeView one = nodes.get(i);
      String at = one.url();
      if (at != null && (place == null ? node.equals(one.node()) : place == i + 1)) {
        return new Named(one.node(), URI.create(at), "HEALTHY".equals(one.status()));
      }
    }
    return null;
  }

  private static String names(ClusterView view) {
    StringBuilder names = new StringBuilder();
    for (int i = 0; i < view.nodes().size(); i++) {
      names.append(", sub").append(i + 1);
      names
          .append(" (")
          .append(TerminalWriter.escapeLineFeeds(view.nodes().get(i).node()))
          .append(')');
    }
    return names.toString();
  }
}
