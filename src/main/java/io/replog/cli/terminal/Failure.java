package io.replog.cli.terminal;

import static io.replog.cli.terminal.TerminalWriter.escapeLineFeeds;

import io.replog.archive.ArchiveException;
import io.replog.client.BadAnswerException;
import io.replog.client.ClientException;
import io.replog.client.LostAnswerException;
import io.replog.client.Problem;
import io.replog.client.ProblemException;
import io.replog.client.UnreachableException;
import io.replog.config.InvalidSettingException;
import java.io.PrintWriter;
import java.security.cert.CertPathBuilderException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;

/**
 * Prints why a command failed, and how the user can fix it. {@code Commands} registers this class
 * as the error handler of all commands. Commands that continue after a failed request call {@link
 * #text} or {@link #message}.
 */
public final class Failure {
  private Failure() {}

  /** Prints the failure and returns the exit code. */
  public static int report(Exception failure, PrintWriter to) {
    PrintWriter err = TerminalWriter.escaping(to);
    switch (failure) {
      case InvalidSettingException bad -> {
        err.println("replog: " + bad.getMessage());
        return ExitCodes.USAGE;
      }
      case ClientException call -> {
        err.println("replog: " + text(call));
        if (call.isOutcomeUnknown()) {
          err.println("  the cluster may have the write nevertheless");
        }
      }
      case CheckedOutput.OutputFailedException reported -> {
        return ExitCodes.DONE; // Commands decides whether the failed output is a failure
      }
      case ArchiveException archive -> err.println("replog: " + archive.getMessage());
      case CommandFailedException told -> err.println("replog: " + told.getMessage());
      default -> {
        err.println("replog: unexpected error: " + failure);
        failure.printStackTrace(err);
      }
    }
    return ExitCodes.FAILED;
  }

  /**
   * Prints a usage error, similar names that exist, and the synopsis of the command, or all
   * commands if none was given. Returns the exit code.
   */
  public static int reportUsage(ParameterException wrong, String[] arguments) {
    CommandLine command = wrong.getCommandLine();
    PrintWriter err = command.getErr();
    boolean isTop = command.getParent() == null;
    String message = String.valueOf(wrong.getMessage());
    List<String> similar = List.of();
    if (wrong instanceof CommandLine.UnmatchedArgumentException unmatched) {
      similar = unmatched.getSuggestions();
      if (isTop && !unmatched.isUnknownOption()) {
        message = "there is no command '%s'".formatted(unmatched.getUnmatched().getFirst());
      }
    }
    TerminalWriter.escaping(err)
        .println(
            "replog: "
                + message
                + (similar.isEmpty()
                    ? ""
                    : "; did you mean " + String.join(" or ", similar) + "?"));
    if (isTop && !(wrong instanceof CommandLine.UnmatchedArgumentException)) {
      command.usage(err); // no command was given: list them
      return ExitCodes.USAGE;
    }
    if (command.getCommandName().equals("append")
        && Arrays.stream(arguments).anyMatch(argument -> isDashedText(argument, command))) {
      boolean isOfStream = command.getParent().getCommandName().equals("stream");
      err.printf(
          "Put -- before a message that begins with a dash: replog %s -- '- item'%n",
          isOfStream ? "stream append NAME" : "append");
    }
    if (!isTop) {
      err.print("Usage: " + command.getHelp().fullSynopsis().replace("Usage: ", ""));
    }
    err.println("Try '%s --help'".formatted(command.getCommandSpec().qualifiedName()));
    return ExitCodes.USAGE;
  }

  private static boolean isDashedText(String argument, CommandLine command) {
    return argument.matches("(?s)--?[^-].*|---.*")
        && !command.getCommandSpec().optionsMap().containsKey(argument.split("=", 2)[0]);
  }

  /**
   * Describes a failed request. The first line is the reason; details of the node's response may
   * follow on indented lines.
   */
  public static String text(ClientException failure) {
    return switch (failure) {
      case ProblemException p -> text(p.problem());
      case UnreachableException e when e.getCause() instanceof InvalidSettingException ->
          message(e);
      case UnreachableException e ->
          message(e)
              + "; is the node running? If its cluster runs, --url asks another node; if not,"
              + " './replog cluster' starts one";
      case LostAnswerException e when isUntrusted(e) ->
          message(e)
              + "; --ca-file names the file with the certificate authority of the nodes ('./replog"
              + " ca' prints it)";
      case LostAnswerException _, BadAnswerException _ -> message(failure);
    };
  }

  /** Returns whether the node's certificate was issued by an unknown authority. */
  private static boolean isUntrusted(Throwable failure) {
    Throwable cause = failure.getCause();
    return cause instanceof CertPathBuilderException || (cause != null && isUntrusted(cause));
  }

  /** Returns the failure's message on one line. */
  public static String message(ClientException failure) {
    return escapeLineFeeds(String.valueOf(failure.getMessage()));
  }

  private static String text(Problem problem) {
    String detail = problem.detail();
    StringBuilder text = new StringBuilder(escapeLineFeeds(problem.title()));
    if (detail != null && !detail.equals(problem.title())) {
      text.append(": ").append(escapeLineFeeds(detail));
    }
    text.append(" (").append(problem.status());
    if (!problem.name().isEmpty()) {
      text.append(' ').append(escapeLineFeeds(problem.name()));
    }
    text.append(')');
    Map<String, String> facts = new LinkedHashMap<>(problem.facts());
    String active = facts.remove("active");
    if (!facts.isEmpty()) {
      text.append(
          facts.entrySet().stream()
              .map(fact -> escapeLineFeeds(fact.getKey() + " " + fact.getValue()))
              .collect(Collectors.joining(", ", "\n  ", "")));
    }
    if (problem.status() == 401) {
      text.append("\n  --token-file names the file with your token");
    }
    if (problem.name().equals("not-active")) {
      text.append(
          "\n"
              + "  try again: a standby needs about 2 s to take over, and 'replog status' says why"
              + " no master leads");
    } else if (active != null) {
      text.append("\n  the active master is at --url ").append(escapeLineFeeds(active));
    }
    return text.toString();
  }
}
