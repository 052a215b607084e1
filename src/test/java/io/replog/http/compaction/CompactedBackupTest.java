package io.replog.http.compaction;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.CREATE;
import static java.nio.file.StandardOpenOption.WRITE;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpServer;
import io.replog.Records;
import io.replog.cli.Commands;
import io.replog.core.AppendRequest;
import io.replog.core.DamagedFrameException;
import io.replog.core.Entry;
import io.replog.core.Frame;
import io.replog.core.FrameCodec;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.LogStart;
import io.replog.core.WriteConcern;
import io.replog.core.stream.ImportMark;
import io.replog.core.stream.Links;
import io.replog.core.stream.Offset;
import io.replog.core.stream.RowChange;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamEntry;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSettings;
import io.replog.core.stream.StreamTable;
import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import io.replog.node.api.CompactionApi;
import io.replog.storage.kept.Catalog;
import io.replog.storage.kept.KeptDirectory;
import io.replog.storage.kept.KeptEntry;
import io.replog.storage.kept.KeptFile;
import io.replog.storage.kept.KeptFileWriter;
import io.replog.storage.kept.KeptLog;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** Exports a log whose steps of compaction the test takes, and imports it. */
@Tag("slow")
class CompactedBackupTest {
  @CommandLine.Command(name = "replog")
  static final class Top {}

  @TempDir Path directory;
  @AutoClose private final Api source = Api.start();
  @AutoClose private final Api target = Api.start();
  private final StreamTable table = new StreamTable(1);
  private final List<String> appends = new ArrayList<>();
  private final List<String> messages = new ArrayList<>();
  private final List<Frame> frames = new ArrayList<>();
  private Catalog catalog = Catalog.emptyAt(LogStart.ORIGIN);
  private Path file;

  @BeforeEach
  void fill() throws Exception {
    file = directory.resolve("backup.ndjson");
    report(target, Long.MAX_VALUE);
    for (String name : List.of("live", "dead")) {
      write(
          frame ->
              frame.append(
                  frame.create(StreamRow.of(name, 7, StreamSettings.of("text/plain"), null, 0)),
                  body("first=1"),
                  RowChange.NONE));
    }
    appends.add("first=1");
    load(9);
    compact(false);
    load(9);
    compact(false);
    load(3);
  }

  @Test
  void streamsAndMessagesSurviveAnExportThatIsContinuedAndItsImport() throws Exception {
    append("é".repeat(700_000));
    compact(false);
    export(0);
    assertThat(Files.readAllLines(file).getFirst()).isEqualTo("{\"version\":2}");
    assertThat(replog(1, target, "import", file.toString())).contains("holes", "--renumber");
    assertImportIsEqual();

    load(2);
    export(0);
    assertImportIsEqual();

    load(1);
    compact(false);
    String before = Files.readString(file);
    Files.writeString(file, before + "{\"sequence\":"); // of an interrupted export
    assertThat(export(0)).contains("Compaction has passed", "backup.ndjson.until-");
    assertImportIsEqual();
    try (var files = Files.list(directory)) {
      assertThat(files.filter(one -> !one.equals(file)))
          .singleElement()
          .satisfies(aside -> assertThat(aside).content().isEqualTo(before));
    }
    assertThat(export(0)).doesNotContain("Compaction has passed");
  }

  @Test
  void anExportCompletesAFileThatEndsAnywhere() throws IOException {
    export(0);
    String whole = Files.readString(file);
    int boundary = whole.indexOf("{\"logFrom");
    int log = whole.indexOf('\n', boundary) + 1;
    int end = whole.length();
    for (int length :
        List.of(0, 1, 5, 13, 14, 20, boundary, log - 1, log, log + 9, end - 9, end - 1, end)) {
      Files.writeString(file, whole.substring(0, length));
      export(0);
      assertThat(file).as("after %d bytes", length).content().isEqualTo(whole);
    }
    replog(0, source, "export", "--from=1", "--file=" + file);

    Files.writeString(file, whole.substring(0, end - 9));
    load(1);
    compact(false);
    assertThat(export(0)).contains("begins anew");
    assertThat(directory.toFile().list()).containsExactly("backup.ndjson");
  }

  @Test
  void aWholeExportWithoutItsLastLineFeedIsNotOverwritten() throws IOException {
    export(0);
    String whole = Files.readString(file);
    long last = source.node.log().lastSequence();
    Files.writeString(file, whole.stripTrailing());
    load(1);
    compact(false);

    export(0);
    assertThat(directory.resolve("backup.ndjson.until-" + last)).content().isEqualTo(whole);
  }

  @Test
  void anExportRemovesOnlyTheDraftsOfCommandsThatHaveEnded() throws IOException {
    export(0);
    Path running = directory.resolve(".backup.ndjson." + UUID.randomUUID());
    Path foreign = Files.createFile(directory.resolve(".backup.ndjson.swp"));
    Files.createFile(directory.resolve(".backup.ndjson." + UUID.randomUUID()));
    Files.createFile(directory.resolve(".backup.ndjson.checked"));
    try (var draft = FileChannel.open(running, CREATE, WRITE);
        var _ = draft.lock()) {
      export(0);
    }
    try (var files = Files.list(directory)) {
      assertThat(files).containsExactlyInAnyOrder(file, running, foreign);
    }

    try (var other = FileChannel.open(file, WRITE);
        var _ = other.lock()) {
      assertThat(export(1)).contains("another export is writing");
    }
    export(0);
    assertThat(running).doesNotExist();
  }

  @Test
  void anExportCompletesARenewalThatHasMovedTheOldFileAside() throws IOException {
    export(0);
    Files.move(file, directory.resolve(".backup.ndjson.checked"));
    Path link = Files.createSymbolicLink(directory.resolve("link"), file.getFileName());

    assertThat(replog(0, source, "export", "--file=" + link)).contains("already has all entries");
    assertThat(directory.toFile().list()).containsExactlyInAnyOrder("backup.ndjson", "link");
  }

  @Test
  void anExportRefusesTheFileOfAnotherClusterAlthoughCompactionHasPassedItsEnd() throws Exception {
    export(0);
    String own = HashChain.origin(FakeNode.CLUSTER).toString();
    String foreign =
        Files.readString(file).replace(own, HashChain.origin(new UUID(1, 2)).toString());
    Files.writeString(file, foreign);
    load(1);
    compact(false);

    assertThat(export(1)).contains("another cluster");
    assertThat(file).content().isEqualTo(foreign);

    Files.writeString(file, foreign.substring(0, foreign.length() - 9));
    assertThat(export(1)).as("if it is incomplete").contains("another cluster");
  }

  @Test
  void anExportFailsIfATrimHasTakenAMessageThatItsFileLacks() throws Exception {
    export(0);
    String before = Files.readString(file);
    load(1);
    compact(false);
    catalog = Records.with(catalog, "messagesFrom", catalog.boundary());
    source.node.kept().directory().save(catalog);
    source.node.kept().publish(catalog);

    assertThat(export(1)).contains("a trim or retention has taken later entries");
    try (var files = Files.list(directory)) {
      assertThat(files).containsExactly(file);
    }
    assertThat(file).content().isEqualTo(before);
  }

  @Test
  void anExportFollowsAStepThatReplacesItsFiles() throws Exception {
    KeptLog kept = source.node.kept();
    kept.directory()
        .retain(Set.of(kept.directory().save(catalog), catalog.files().getFirst().name()));
    assertThat(export(1)).contains("lacks an intact copy");
    assertThat(file).doesNotExist();

    kept.setRemote(
        new KeptLog.Remote() {
          @Override
          public KeptFile.Source source(Catalog.File second) {
            return (_, _) -> {
              if (catalog.files().contains(second)) {
                compact(true);
              }
              throw new IOException("replaced");
            };
          }

          @Override
          public byte[] catalog(Hash name) {
            throw new AssertionError();
          }
        });
    export(0);
    assertThat(catalog.files()).hasSize(1);
    assertImportIsEqual();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/hash/", "/messages?from"})
  void anExportFollowsAStepThatOvertakesItsReadOfTheLog(String route) throws Exception {
    assertThat(exportWithStepBefore(route, 1, "-")).contains("overtaken", "--file");
    exportWithStepBefore(route, 0, file.toString());
    assertThat(catalog.files()).hasSize(4);
    assertImportIsEqual();
  }

  @ParameterizedTest
  @ValueSource(strings = {"/hash/", "/messages?from"})
  void anExportRenewsItsFileIfAStepOvertakesItsContinuation(String route) throws Exception {
    export(0);
    load(1);

    assertThat(exportWithStepBefore(route, 0, file.toString())).contains("Compaction has passed");
    assertImportIsEqual();
  }

  @Test
  void anImportWarnsWhileTheTargetMayTakeAStep() {
    export(0);
    var on =
        new CompactionApi.Progress(
            CompactionApi.State.ON,
            0,
            0,
            0,
            null,
            CompactionApi.ErasureProgress.NONE,
            CompactionApi.Refusals.NONE);
    target.node.compaction = new CompactionApi.Status(1, List.of(), List.of(), on, null, null);
    assertThat(replog(0, target, "import", file.toString(), "--renumber"))
        .contains("Warning", "replog.streams.enabled=false");
  }

  @Test
  void anImportFailsIfTheClusterHasDeletedAppendsOfAStream() {
    export(0);
    target.node.changeCluster(
        Records.with(
            target.node.cluster(), "committedSequence", 0L, "lastSequence", Long.MAX_VALUE));
    // the import waits for the commit, and then finds the log trimmed
    var trimmed =
        CompletableFuture.runAsync(
            () -> {
              while (target.node.appends.isEmpty()) {
                LockSupport.parkNanos(1_000_000);
              }
              target.node.changeCluster(
                  Records.with(
                      target.node.cluster(),
                      "firstSequence",
                      3L,
                      "committedSequence",
                      Long.MAX_VALUE));
            });

    assertThat(replog(1, target, "import", file.toString(), "--renumber"))
        .contains("deleted the entries before 3", "among them live");
    trimmed.join();
  }

  @Test
  void anImportNoticesEveryMissingOrChangedLine() throws IOException {
    export(0);
    List<String> lines = Files.readAllLines(file);
    int boundary = (int) lines.stream().takeWhile(line -> !line.contains("logFrom")).count();
    for (int at : List.of(0, 1, 5, boundary - 1, boundary, boundary + 1, lines.size() - 1)) {
      List<String> other = new ArrayList<>(lines);
      other.set(at, lines.get(at).replaceFirst(":", ":1"));
      assertImportFails(other, "line " + (at + 1));
      other.remove(at);
      assertImportFails(other, at == other.size() ? "incomplete" : "line " + (at + 1));
    }
    assertImportFails(lines.subList(0, boundary), "incomplete");
  }

  private void assertImportFails(List<String> lines, String error) throws IOException {
    Files.write(file, lines);
    target.node.forgetAll();
    assertThat(replog(1, target, "import", file.toString(), "--renumber")).contains(error);
  }

  /** The fake node stores a request as one frame, so this divides it as a master does. */
  private void assertImportIsEqual() throws Exception {
    target.node.forgetAll();
    target.node.appends.clear();
    assertThat(replog(0, target, "import", file.toString(), "--renumber"))
        .doesNotContain("Warning");
    StreamTable imported = new StreamTable(2);
    List<byte[]> log = new ArrayList<>();
    List<String> plain = new ArrayList<>();
    for (AppendRequest request : target.node.appends) {
      for (List<byte[]> rest = request.payloads(); !rest.isEmpty(); ) {
        boolean isStream = StreamEntry.KEY.equals(request.key());
        List<byte[]> frame =
            rest.subList(0, isStream ? StreamEntry.frameLength(rest.getFirst()) : 1);
        imported.apply(
            FrameCodec.encode(
                new HashChain(),
                LogStart.ORIGIN.hashBefore(),
                log.size() + 1,
                1,
                0,
                request.key(),
                frame));
        log.addAll(frame);
        if (!isStream) {
          plain.add(new String(frame.getFirst(), UTF_8));
        }
        rest = rest.subList(frame.size(), rest.size());
      }
    }
    assertThat(plain).isEqualTo(messages);
    StreamRow row = imported.get("live");
    assertThat(row.tail().first()).as("the entry after the mark").isEqualTo(2);
    assertThat(imported.get(ImportMark.NAME)).isNull();
    Offset at = Offset.BEGINNING;
    for (String expected : appends) {
      Links.Page page = Links.page(row, at, 1, 1, sequence -> log.get((int) sequence - 1));
      assertThat(page.appends().getFirst()).isEqualTo(expected.getBytes(UTF_8));
      at = page.next();
    }
    assertThat(at).isEqualTo(table.get("live").end());
  }

  private void load(int rounds) {
    for (int i = 0; i < rounds; i++) {
      append("append " + appends.size());
      messages.add("a b c back=" + messages.size());
      add(null, List.of(messages.getLast().getBytes(UTF_8)));
      write(frame -> frame.delete("dead"));
    }
  }

  private void append(String text) {
    appends.add(text);
    write(frame -> frame.append(table.get("live"), body(text), RowChange.NONE));
  }

  private static StreamBody body(String text) {
    return StreamBody.of(text.getBytes(UTF_8), false);
  }

  private void write(Consumer<StreamFrame> request) {
    StreamFrame frame = new StreamFrame(source.node.log().lastSequence() + 1);
    request.accept(frame);
    add(StreamEntry.KEY, frame.payloads());
  }

  private void add(String key, List<byte[]> payloads) {
    source.node.append(
        new AppendRequest(payloads, new WriteConcern.Copies(1), true, null, null, key));
    frames.add(source.node.log().frameAt(source.node.log().lastSequence()).orElseThrow());
    table.apply(frames.getLast());
  }

  /** Moves the whole log into one more file, or into the only one. */
  private void compact(boolean mergesAll) {
    KeptDirectory kept = source.node.kept().directory();
    List<Catalog.File> files = new ArrayList<>(mergesAll ? List.of() : catalog.files());
    Entry last = frames.getLast().last();
    LogStart end = new LogStart(last.sequence() + 1, last.hash(), 1, 1);
    try (var draft = kept.draft()) {
      KeptFileWriter writer = new KeptFileWriter(draft::write, 200);
      for (int i = 0; i < frames.size(); i++) {
        Frame frame = frames.get(i);
        if (!mergesAll && catalog.covers(frame.first().sequence())) {
          continue;
        }
        if (!StreamEntry.isStreamFrame(frame)) {
          ByteBuffer bytes =
              ByteBuffer.allocate(frame.size()).put(frame.bytes().duplicate()).flip();
          writer.addMessages(
              frames.get(i - 1).last().hash(), FrameCodec.header(bytes.duplicate()), bytes);
        }
        writer.addAppend(
            "live",
            1,
            1,
            frame.entries().stream()
                .filter(entry -> entry.message().matches("(?s).stream (append|part) live.*"))
                .map(entry -> new KeptEntry(entry.sequence(), entry.payload()))
                .toList());
      }
      files.add(writer.finish(end, 0, last.sequence()));
      draft.install(files.getLast().name());
    } catch (DamagedFrameException e) {
      throw new AssertionError(e);
    }
    catalog = new Catalog(1, end, LogStart.ORIGIN, 1, 0, files);
    kept.save(catalog);
    source.node.kept().publish(catalog);
    source.node.beginAfter(last.sequence(), last.hash());
    write(frame -> frame.state(table.get("live")));
  }

  private static void report(Api api, long committed) {
    api.node.changeCluster(
        Records.with(api.node.cluster(), "firstSequence", 1L, "committedSequence", committed));
  }

  private String export(int exitCode) {
    report(source, source.node.log().lastSequence());
    return replog(exitCode, source, "export", "--file=" + file);
  }

  /** Exports through a proxy, which takes a step before the first request of a route. */
  private String exportWithStepBefore(String route, int exitCode, String to) throws IOException {
    Catalog before = catalog;
    HttpServer proxy =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    proxy.createContext(
        "/",
        exchange -> {
          if (exchange.getRequestURI().toString().startsWith(route) && catalog.equals(before)) {
            load(2);
            compact(false);
            report(source, source.node.log().lastSequence());
          }
          var call =
              (HttpURLConnection)
                  URI.create("http://127.0.0.1:" + source.port() + exchange.getRequestURI())
                      .toURL()
                      .openConnection();
          call.setRequestProperty("Accept", exchange.getRequestHeaders().getFirst("Accept"));
          try (exchange;
              var body =
                  call.getResponseCode() < 400 ? call.getInputStream() : call.getErrorStream()) {
            exchange.getResponseHeaders().set("Content-Type", call.getContentType());
            exchange.sendResponseHeaders(call.getResponseCode(), 0);
            body.transferTo(exchange.getResponseBody());
          }
        });
    report(source, source.node.log().lastSequence());
    proxy.start();
    try {
      return replog(exitCode, proxy.getAddress().getPort(), "export", "--file=" + to);
    } finally {
      proxy.stop(0);
    }
  }

  private static String replog(int exitCode, Api api, String... arguments) {
    return replog(exitCode, api.port(), arguments);
  }

  private static String replog(int exitCode, int port, String... arguments) {
    StringWriter err = new StringWriter();
    int code =
        Commands.commandLine(new Top(), (_, _) -> 0)
            .setOut(new PrintWriter(new StringWriter()))
            .setErr(new PrintWriter(err, true))
            .execute(
                Stream.concat(Stream.of(arguments), Stream.of("--url=http://127.0.0.1:" + port))
                    .toArray(String[]::new));
    assertThat(code).as("%s", err).isEqualTo(exitCode);
    return err.toString();
  }
}
