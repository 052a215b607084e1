package io.replog.cli;

import io.replog.cli.archive.ArchiveCommand;
import io.replog.cli.archive.RestoreCommand;
import io.replog.cli.backup.ExportCommand;
import io.replog.cli.backup.ImportCommand;
import io.replog.cli.bench.BenchCommand;
import io.replog.cli.client.AppendCommand;
import io.replog.cli.client.AtRiskCommand;
import io.replog.cli.client.ClientCommand;
import io.replog.cli.client.EraseCommand;
import io.replog.cli.client.ReadCommand;
import io.replog.cli.client.RemoveSecondaryCommand;
import io.replog.cli.client.StatusCommand;
import io.replog.cli.client.TailCommand;
import io.replog.cli.client.TrimCommand;
import io.replog.cli.cluster.ClusterCommand;
import io.replog.cli.cluster.MasterCommand;
import io.replog.cli.cluster.SecondaryCommand;
import io.replog.cli.cluster.TestNodeCommand;
import io.replog.cli.echo.EchoClientCommand;
import io.replog.cli.echo.EchoServerCommand;
import io.replog.cli.keys.CaCommand;
import io.replog.cli.keys.KeygenCommand;
import io.replog.cli.keys.VerifyReceiptCommand;
import io.replog.cli.pool.PoolCommand;
import io.replog.cli.recover.GiveUpFileCommand;
import io.replog.cli.recover.RecoverCommand;
import io.replog.cli.recover.VerifyCommand;
import io.replog.cli.scenario.DemoCommand;
import io.replog.cli.scenario.ScenarioCommand;
import io.replog.cli.stream.StreamCommand;
import io.replog.cli.terminal.CheckedOutput;
import io.replog.cli.terminal.ExitCodes;
import io.replog.cli.terminal.Failure;
import io.replog.cli.terminal.StandardStreams;
import io.replog.cli.terminal.TerminalWriter;
import io.replog.cli.terminal.Utf8Output;
import io.replog.config.NodeKind;
import io.replog.config.NodeRunner;
import io.replog.config.Spelling;
import io.replog.observability.NonBlockingOutput;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import picocli.AutoComplete.GenerateCompletion;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.UsageMessageSpec;
import picocli.CommandLine.TypeConversionException;

/**
 * Builds the picocli command line of {@code replog}, and runs it for the main class {@code
 * Application}.
 */
public final class Commands {
  /** Commands that run nodes. They must not block when nobody reads their output. */
  private static final Set<String> RUN_NODES =
      Set.of("cluster", "demo", "scenario", "master", "secondary");

  private Commands() {}

  /**
   * Returns the command line with the command that the first argument names, or with all commands
   * if it names none: picocli needs 0.5 s of CPU time for all of them, a sixth of what the start of
   * a node takes.
   *
   * @param top the picocli command object of {@code replog} itself
   * @param runner starts the node for the commands {@code master} and {@code secondary}
   */
  public static CommandLine commandLine(Object top, NodeRunner runner, String... arguments) {
    CommandLine line = new CommandLine(top);
    Map<String, List<Listed>> tasks = commands(runner);
    List<Listed> all = tasks.values().stream().flatMap(List::stream).toList();
    List<Listed> named =
        all.stream()
            .filter(one -> arguments.length > 0 && one.name().equals(arguments[0]))
            .toList();
    boolean needsAll = named.isEmpty() || arguments[0].equals("generate-completion");
    (needsAll ? all : named).forEach(one -> line.addSubcommand(spec(one.create().get())));
    line.getHelpSectionMap().remove(UsageMessageSpec.SECTION_KEY_COMMAND_LIST_HEADING);
    line.getHelpSectionMap().put(UsageMessageSpec.SECTION_KEY_COMMAND_LIST, _ -> help(tasks));
    line.setCaseInsensitiveEnumValuesAllowed(true);
    for (Class<Long> type : List.of(Long.class, long.class)) {
      line.registerConverter(type, text -> wholeNumber(text, Long.MAX_VALUE));
    }
    for (Class<Integer> type : List.of(Integer.class, int.class)) {
      line.registerConverter(type, text -> (int) wholeNumber(text, Integer.MAX_VALUE));
    }
    line.setExpandAtFiles(false); // a message may begin with @
    line.setParameterExceptionHandler(Failure::reportUsage);
    line.setExecutionExceptionHandler(
        (failure, command, parsed) -> Failure.report(failure, command.getErr()));
    return line;
  }

  /**
   * Adds the options {@code --help} and {@code --version}, and keeps the options in their order.
   */
  private static CommandSpec spec(Object command) {
    CommandSpec spec = CommandSpec.forAnnotatedObject(command).mixinStandardHelpOptions(true);
    spec.usageMessage().sortOptions(false);
    return spec;
  }

  /** A command and its line in the help. */
  private record Listed(String name, String summary, Supplier<Object> create) {}

  /** Returns all commands by task, in the order of the help. */
  private static Map<String, List<Listed>> commands(NodeRunner runner) {
    Map<String, List<Listed>> all = new LinkedHashMap<>();
    all.put(
        "Run nodes",
        List.of(
            new Listed("cluster", "Run a whole cluster on this machine", ClusterCommand::new),
            new Listed("master", "Run a master or a standby", () -> new MasterCommand(runner)),
            new Listed("secondary", "Run a secondary", () -> new SecondaryCommand(runner)),
            new Listed("test-node", "Run a node for one test", () -> new TestNodeCommand(runner))));
    all.put(
        "Append and read",
        List.of(
            new Listed("append", "Append a message, or each line of the input", AppendCommand::new),
            new Listed("read", "Print the messages", ReadCommand::new),
            new Listed("tail", "Print the messages, and then each new one", TailCommand::new),
            new Listed("stream", "Create, append to and read named streams", StreamCommand::new),
            new Listed("client", "Append and list messages at a prompt", ClientCommand::new)));
    all.put(
        "Inspect",
        List.of(
            new Listed("status", "Show the nodes, their health and their lag", StatusCommand::new),
            new Listed("pool", "Show, retry or skip the work of workers", PoolCommand::new),
            new Listed(
                "at-risk", "Tell what the loss of some nodes would cost", AtRiskCommand::new),
            new Listed(
                "verify", "Compare the nodes' logs, or check a data directory", VerifyCommand::new),
            new Listed("bench", "Measure throughput and latency", BenchCommand::new)));
    all.put(
        "Maintain",
        List.of(
            new Listed("export", "Write or continue a backup", ExportCommand::new),
            new Listed("import", "Append an export to an empty cluster", ImportCommand::new),
            new Listed("restore", "Restore a log from its archive", RestoreCommand::new),
            new Listed("archive", "List, check or prune an archive", ArchiveCommand::new),
            new Listed("trim", "Delete old entries on all nodes", TrimCommand::new),
            new Listed(
                "erase",
                "Remove dead stream data from all disks and the archive",
                EraseCommand::new),
            new Listed(
                "give-up-file", "Go on without a kept file that is lost", GiveUpFileCommand::new),
            new Listed(
                "remove-secondary",
                "Take a secondary out of the cluster",
                RemoveSecondaryCommand::new),
            new Listed(
                "recover", "Continue after a majority of the disks is lost", RecoverCommand::new)));
    all.put(
        "Keys and receipts",
        List.of(
            new Listed("ca", "Print the certificate authority of a shared secret", CaCommand::new),
            new Listed(
                "keygen", "Create the keys with which nodes sign entries", KeygenCommand::new),
            new Listed(
                "verify-receipt",
                "Check a receipt or a proof without a node",
                VerifyReceiptCommand::new)));
    all.put(
        "Learn",
        List.of(
            new Listed("demo", "Show how appends wait for their copies", DemoCommand::new),
            new Listed("scenario", "Play a lesson or a script with faults", ScenarioCommand::new),
            new Listed(
                "echo-server",
                "Run the server of a first exercise in sockets",
                EchoServerCommand::new),
            new Listed("echo-client", "Run the client of that exercise", EchoClientCommand::new)));
    all.put(
        "Shell",
        List.of(
            new Listed(
                "generate-completion",
                "Print the completion script for bash and zsh",
                // with a method reference to a class of picocli, JDK 25 cannot write a class cache
                () -> new GenerateCompletion())));
    return all;
  }

  private static String help(Map<String, List<Listed>> tasks) {
    StringBuilder text = new StringBuilder();
    tasks.forEach(
        (task, commands) -> {
          text.append("%n%s:%n".formatted(task));
          commands.forEach(one -> text.append("  %-20s %s%n".formatted(one.name(), one.summary())));
        });
    return text + "%n'replog COMMAND --help' describes a command and its options.%n".formatted();
  }

  private static long wholeNumber(String text, long max) {
    return Spelling.wholeNumber(text)
        .filter(number -> number >= -max && number <= max)
        .orElseThrow(
            () -> new TypeConversionException("'" + text + "' is not a whole number up to " + max));
  }

  /**
   * Runs the command line of this process and returns the exit code. Standard output and standard
   * error are always UTF-8, independent of the locale. Commands write to a terminal through a
   * {@link TerminalWriter}. A command whose output cannot be written fails, unless the output is a
   * pipe that its reader has closed.
   *
   * @param top the picocli command object of {@code replog} itself
   * @param runner starts the node for the commands {@code master} and {@code secondary}
   */
  public static int execute(Object top, NodeRunner runner, String... typed) {
    String[] arguments = withHelpAsOption(typed);
    OutputStream err = new FileOutputStream(FileDescriptor.err);
    if (runsNodes(List.of(arguments))) {
      err = nonBlocking(err);
      System.setErr(new PrintStream(err, true, StandardCharsets.UTF_8));
    }
    if (arguments.length == 1 && encodingError(List.of()).isEmpty()) {
      for (NodeKind kind : NodeKind.values()) {
        if (kind.command().equals(arguments[0])) {
          return runner.run(kind, Map.of()); // a pod restarts 0.2 s sooner without picocli
        }
      }
    }
    CommandLine line = commandLine(top, runner, arguments);
    line.setErr(utf8(err, StandardStreams.isTerminal(2)));
    return execute(
        line,
        new FileOutputStream(FileDescriptor.out),
        StandardStreams.isPipe(1),
        List.of(arguments));
  }

  static int execute(CommandLine line, OutputStream out, boolean isPipe, List<String> arguments) {
    CheckedOutput checked = new CheckedOutput(out, isPipe, line.getErr());
    NonBlockingOutput buffer = runsNodes(arguments) ? nonBlocking(checked) : null;
    line.setOut(utf8(buffer == null ? checked : buffer, !isPipe && StandardStreams.isTerminal(1)));
    int code = executeDecoded(line, arguments);
    line.getOut().flush();
    if (buffer != null) {
      buffer.awaitEmpty();
    }
    return checked.hasFailed() ? ExitCodes.FAILED : code;
  }

  /** Turns {@code help stream append} into {@code stream append --help}. */
  private static String[] withHelpAsOption(String... arguments) {
    if (arguments.length == 0 || !arguments[0].equals("help")) {
      return arguments;
    }
    Stream<String> command =
        Stream.of(arguments).dropWhile("help"::equals).takeWhile(word -> !word.startsWith("-"));
    return Stream.concat(command, Stream.of("--help")).toArray(String[]::new);
  }

  private static boolean runsNodes(List<String> arguments) {
    return !arguments.isEmpty() && RUN_NODES.contains(arguments.getFirst());
  }

  private static NonBlockingOutput nonBlocking(OutputStream out) {
    return new NonBlockingOutput(
        out,
        lost ->
            "replog: %d lines of this output are lost, because nobody read them%n"
                .formatted(lost)
                .getBytes(StandardCharsets.UTF_8));
  }

  /**
   * Refuses arguments and settings that the JVM could not decode with the locale's encoding,
   * because the command would append a message other than the typed one, or use another data
   * directory.
   */
  private static int executeDecoded(CommandLine line, List<String> arguments) {
    Optional<String> mangled = encodingError(arguments);
    if (mangled.isPresent()) {
      line.getErr().println(mangled.get());
      return ExitCodes.USAGE;
    }
    return line.execute(arguments.toArray(String[]::new));
  }

  private static Optional<String> encodingError(List<String> arguments) {
    List<String> given = new ArrayList<>(arguments);
    System.getenv().forEach((name, value) -> given.add(name.startsWith("REPLOG_") ? value : ""));
    return encodingError(given, System.getProperty("sun.jnu.encoding", ""));
  }

  /** The JVM replaces bytes that it cannot decode with U+FFFD. */
  static Optional<String> encodingError(List<String> arguments, String encoding) {
    if (arguments.stream().noneMatch(argument -> argument.contains("\ufffd"))) {
      return Optional.empty();
    }
    return Optional.of(
        encoding.equals("UTF-8")
            ? "replog: an argument or a setting is not UTF-8, or has the replacement character"
                + " U+FFFD; convert it with iconv, or pass the data on the standard input"
            : ("replog: the locale's encoding (%s) does not support all characters of the arguments"
                    + " and settings. Set LC_ALL=C.UTF-8, or pass the message on the standard input"
                    + " with 'append -'")
                .formatted(encoding));
  }

  private static PrintWriter utf8(OutputStream out, boolean terminal) {
    return terminal
        ? new TerminalWriter(new OutputStreamWriter(out, StandardCharsets.UTF_8))
        : new Utf8Output(out);
  }
}
