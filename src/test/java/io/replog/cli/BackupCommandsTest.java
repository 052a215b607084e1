package io.replog.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.replog.client.StubNode;
import io.replog.core.Entry;
import io.replog.core.Hash;
import io.replog.core.HashChain;
import io.replog.core.stream.RowChange;
import io.replog.core.stream.StreamBody;
import io.replog.core.stream.StreamFrame;
import io.replog.core.stream.StreamRow;
import io.replog.core.stream.StreamSettings;
import io.replog.storage.log.EntryJsonLine;
import io.replog.trust.FileAccess;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine.Command;

/** Tests export and import with unusual files and responses. */
@Timeout(60)
class BackupCommandsTest {
  private static final Hash BEFORE_ALL = Hash.of(new byte[32]);
  private static final String JSON = "application/json";
  private static final String PROBLEM = "application/problem+json";
  private static final String NDJSON = "application/x-ndjson";
  private static final String VIEW = "{\"node\":\"m\",\"role\":\"MASTER\",%s}";
  private static final Map<String, String> REPLAYED = Map.of("Idempotent-Replayed", "true");

  @Command(name = "replog")
  static final class Top {}

  @TempDir Path directory;
  @AutoClose private final StubNode node = new StubNode();
  private final StringWriter err = new StringWriter();
  private final List<Entry> log = new ArrayList<>();
  private Path file;

  @BeforeEach
  void place() {
    file = directory.resolve("backup.ndjson");
    node.answersTo("/kept", 404, PROBLEM, "{\"type\":\"urn:replog:problem:not-found\"}");
    masterHasCommitted(1);
  }

  private void masterHasCommitted(long sequence) {
    node.answersTo(
        "/messages?last=1&limit=1&show=entries&concern=linearizable",
        200,
        NDJSON,
        "{\"sequence\":%d,\"epoch\":1,\"timestamp\":5,\"message\":\"\"}\n".formatted(sequence));
  }

  private int replog(String... arguments) {
    List<String> all = new ArrayList<>(List.of(arguments));
    all.addAll(List.of("--url", node.url().toString()));
    return Commands.commandLine(new Top(), (kind, options) -> 0)
        .setOut(new PrintWriter(new StringWriter(), true))
        .setErr(new PrintWriter(err, true))
        .execute(all.toArray(String[]::new));
  }

  private void exported(String message, @Nullable String key) {
    byte[] payload = message.getBytes(UTF_8);
    long sequence = log.size() + 1L;
    Hash before = log.isEmpty() ? BEFORE_ALL : log.getLast().hash();
    Hash hash =
        new HashChain()
            .next(before, sequence, 1, 5, key == null ? null : key.getBytes(UTF_8), payload);
    log.add(new Entry(sequence, 1, 5, key, payload, hash));
  }

  private String lines() throws IOException {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (Entry entry : log) {
      new EntryJsonLine(entry, entry.sequence() == 1 ? BEFORE_ALL : null).write(out);
    }
    return out.toString(UTF_8);
  }

  private void stubClusterLog(String lines) {
    node.answers(200, JSON, "{\"node\":\"m\",\"role\":\"MASTER\",\"mode\":\"READ_WRITE\"}");
    node.answers(200, NDJSON, lines);
  }

  private void allIsCommitted() {
    node.answers(
        200,
        JSON,
        "{\"node\":\"m\",\"role\":\"MASTER\",\"mode\":\"READ_WRITE\",\"committedSequence\":%d}"
            .formatted(log.size()));
  }

  private List<String> appends() {
    return node.requests().stream()
        .filter(request -> request.line().startsWith("POST"))
        .map(request -> request.header("Idempotency-key") + " " + request.body())
        .toList();
  }

  @Test
  void aNodeWithoutALogGivesNoEmptyBackup() {
    node.answers(200, JSON, "{\"node\":\"s\",\"role\":\"SECONDARY\"}");

    assertThat(replog("export", "--file", file.toString())).isEqualTo(1);
    assertThat(err.toString()).contains("s has not joined a cluster");
    assertThat(file).doesNotExist();
  }

  @Test
  void anExportRefusesAPipeAndNamesTheStandardOutput() throws Exception {
    assertThat(new ProcessBuilder("mkfifo", file.toString()).start().waitFor()).isZero();
    Path likeStdout = Files.createSymbolicLink(directory.resolve("stdout"), file);

    for (Path special : List.of(file, likeStdout, Path.of("/dev/zero"))) {
      assertThat(replog("export", "--file", special.toString())).isEqualTo(1);
    }
    assertThat(err.toString().lines())
        .hasSize(3)
        .allMatch(line -> line.endsWith("standard output"));
  }

  @Test
  void anExportToTheNullDeviceChecksTheLog() throws IOException {
    exported("a", null);
    allIsCommitted();
    node.answers(200, JSON, "{\"hash\":\"" + BEFORE_ALL + "\"}");
    node.answers(200, NDJSON, lines());

    assertThat(replog("export", "--file", "/dev/null")).as("%s", err).isZero();
    assertThat(err.toString()).contains("up to entry 1");
  }

  @Test
  void aLineEscapesAsciiAsItDoesOtherText() throws IOException {
    StringBuilder ascii = new StringBuilder();
    for (int i = 0; i < 20_000; i++) {
      ascii.append((char) (i % 128));
    }
    exported(ascii + "\u2028", null);
    exported(ascii.toString(), null);
    exported(ascii.toString(), "\u2028");

    String all = lines();
    String message = all.substring(all.indexOf("\"message\""), all.indexOf("\\u2028"));
    assertThat(all.lines())
        .hasSize(3)
        .allMatch(line -> line.contains(message) && !line.contains("\u2028"));
  }

  /** Only the first line of a file always passes through the JSON generator. */
  @Test
  void aLineEscapesEachCharacterAtEachPlace() throws IOException {
    for (char special = 0; special <= 0x85; special++) {
      for (int at = 0; at < 10; at++) {
        String text = "x".repeat(at) + special + "x".repeat(9 - at);
        for (Entry entry :
            List.of(
                new Entry(2, 1, 5, null, text.getBytes(UTF_8), BEFORE_ALL),
                new Entry(2, 1, 5, text, new byte[0], BEFORE_ALL))) {
          var first = new ByteArrayOutputStream();
          var later = new ByteArrayOutputStream();
          new EntryJsonLine(entry, BEFORE_ALL).write(first);
          new EntryJsonLine(entry, null).write(later);
          assertThat(later.toString(UTF_8))
              .isEqualTo(
                  first.toString(UTF_8).replace(",\"previousHash\":\"" + BEFORE_ALL + '"', ""));
        }
      }
    }
  }

  @Test
  void anExportSaysWhyItCannotCreateItsFile() {
    assertThat(replog("export", "--file", file.resolve("below").toString())).isEqualTo(1);
    assertThat(err.toString()).contains("does not exist");
  }

  @Test
  void anExportFollowsNoPlantedLinkAndContinuesNoReplaceableFile(@TempDir Path shared)
      throws IOException {
    Files.setPosixFilePermissions(shared, PosixFilePermissions.fromString("rwxrwxrwx"));
    Path victim = shared.resolve("profile");
    Path link = Files.createSymbolicLink(shared.resolve("link"), victim);
    assertThat(replog("export", "--file", link.toString())).isEqualTo(1);
    assertThat(victim).doesNotExist();

    assumeTrue(FileAccess.replaceableAt(shared).isPresent(), "the temporary directory is private");
    Files.createFile(victim);
    assertThat(replog("export", "--file", victim.toString())).isEqualTo(1);
    assertThat(err.toString()).contains("another user could read or change the export");

    Path home = Files.createDirectory(shared.resolve("home"));
    Path planted = Files.createSymbolicLink(shared.resolve("backups"), home);
    assertThat(replog("export", "--file", planted.resolve("log").toString())).isEqualTo(1);
    assertThat(err.toString()).contains("could redirect");
    assertThat(home).isEmptyDirectory();
  }

  @Test
  void anExportWarnsOfAFileThatEverybodyCanRead(@TempDir Path open) throws IOException {
    Path readable = Files.createFile(open.resolve("export"));
    Files.setPosixFilePermissions(open, PosixFilePermissions.fromString("rwxr-xr-x"));
    Files.setPosixFilePermissions(readable, PosixFilePermissions.fromString("rw-r--r--"));
    assumeTrue(FileAccess.isReadableByEverybody(readable), "the temporary directory is private");

    replog("export", "--file", readable.toString());

    assertThat(err.toString()).contains("every user of this machine can read " + readable);
  }

  @Test
  void anExportReportsAMalformedHashWithoutAStackTrace() {
    exported("a", null);
    allIsCommitted();
    node.answers(200, JSON, "{\"hash\":\"no hash\"}");

    assertThat(replog("export", "--file", file.toString())).isEqualTo(1);
    assertThat(err.toString())
        .contains("not 64 hexadecimal digits")
        .doesNotContain("unexpected error");
  }

  @Test
  void anExportBeginsWithTheArchiveOrSaysWhatItLeavesOut() throws IOException {
    exported("a", null);
    exported("b", null);
    exported("c", null);
    List<String> all = lines().lines().map(line -> line + "\n").toList();
    String view =
        "{\"node\":\"s\",\"role\":\"STANDBY\",\"firstSequence\":3,\"committedSequence\":3";
    for (int first = 1; first <= 3; first++) {
      node.answers(200, JSON, view + (first == 3 ? "}" : ",\"archive\":{\"url\":\"s3://b\"}}"));
      if (first == 1) {
        node.answers(200, NDJSON, all.getFirst());
      } else if (first == 2) {
        node.answers(410, PROBLEM, "{\"type\":\"urn:replog:problem:trimmed\",\"firstSequence\":2}");
      }
      node.answers(
          200,
          JSON,
          "{\"hash\":\"%s\"}".formatted(first == 1 ? BEFORE_ALL : log.get(first - 2).hash()));
      node.answers(200, NDJSON, String.join("", all.subList(first - 1, 3)));
      Path export = directory.resolve("from-" + first);
      assertThat(replog("export", "--file", export.toString())).as(err.toString()).isZero();
      assertThat(Files.readAllLines(export)).hasSize(4 - first);
    }
    assertThat(err.toString())
        .containsSubsequence("begins with entry 2", "also in the archive")
        .containsSubsequence("begins with entry 3", "reads no archive")
        .doesNotContain("begins with entry 1");

    node.answers(200, JSON, view + ",\"archive\":{\"url\":\"\"}}");
    assertThat(replog("export", "--file", file.toString())).isOne();
    assertThat(err.toString()).contains("s lacks the URL of its cluster's archive");
    node.answers(200, JSON, view + ",\"archive\":{\"url\":\"\"}}");
    node.answers(200, JSON, "{\"hash\":\"%s\"}".formatted(log.get(1).hash()));
    node.answers(200, NDJSON, all.getLast());
    Path local = directory.resolve("without-the-setting");
    assertThat(replog("export", "--from=3", "--file", local.toString()))
        .as(err.toString())
        .isZero();
    assertThat(Files.readAllLines(local)).hasSize(1);

    node.answers(200, JSON, view + ",\"archive\":{\"url\":\"s3://b\"}}");
    node.answers(503, PROBLEM, "{\"type\":\"urn:replog:problem:archive-unavailable\"}");
    assertThat(replog("export", "--file", file.toString())).isEqualTo(1);
    assertThat(err.toString()).contains("archive-unavailable", "--from 3");
    assertThat(file).doesNotExist();

    node.answers(200, JSON, view + ",\"archive\":{\"url\":\"s3://b\"}}");
    node.answers(
        503, PROBLEM, "{\"type\":\"urn:replog:problem:archive-unavailable\",\"afterGap\":2}");
    assertThat(replog("export", "--file", file.toString())).isEqualTo(1);
    assertThat(err.toString()).containsSubsequence("has a gap", "--from 2");
  }

  @Test
  void anExportWaitsUntilTheNodeHasWhatTheMasterHasCommitted() throws IOException {
    exported("a", null);
    allIsCommitted();
    allIsCommitted();
    exported("b", null);
    masterHasCommitted(2);
    allIsCommitted();
    node.answers(200, JSON, "{\"hash\":\"" + BEFORE_ALL + "\"}");
    node.answers(200, NDJSON, lines());

    assertThat(replog("export", "--file", file.toString())).as("%s", err).isZero();
    assertThat(file).content().isEqualTo(lines());
  }

  /** A load balancer lets one secondary list the streams, and another one name its master. */
  @ParameterizedTest
  @CsvSource({
    "503, MASTER,  MASTER,  1, cannot confirm that s is current",
    "200, STANDBY, MASTER,  1, 's follows m, which has lost its role'",
    "200, MASTER,  STANDBY, 1, 's follows m, which has lost its role'",
    "200, MASTER,  MASTER,  3, 's follows m, which has lost its role'",
    "200, MASTER,  MASTER,  1, Exported the log up to entry 1"
  })
  void aSecondaryExportsOnlyIfTheMasterThatItNamesStillLeads(
      int pools, String roleBefore, String roleAfter, int epochAfter, String report)
      throws IOException {
    exported("a", null);
    node.answersTo(
        "/cluster",
        200,
        JSON,
        """
        {"node":"s","role":"SECONDARY","committedSequence":1,"active":{"node":"m","url":"http://m"}}
        """);
    node.answersTo("/v1/streams", 200, JSON, "{\"streams\":[]}");
    node.answersTo(
        "/nodes/m/v1/pools",
        pools,
        pools == 200 ? JSON : PROBLEM,
        pools == 200 ? "{\"pools\":[]}" : "{\"type\":\"urn:replog:problem:no-quorum\"}");
    String master = "{\"node\":\"m\",\"role\":\"%s\",\"epoch\":%d,\"committedSequence\":1}";
    node.answers(200, JSON, master.formatted(roleBefore, 1));
    node.answers(200, JSON, master.formatted(roleAfter, epochAfter));
    node.answersTo("/hash/0", 200, JSON, "{\"hash\":\"" + BEFORE_ALL + "\"}");
    node.answersTo("/messages", 200, NDJSON, lines());

    boolean isCurrent = report.startsWith("Exported");
    assertThat(replog("export", "--file", file.toString()))
        .as("%s", err)
        .isEqualTo(isCurrent ? 0 : 1);
    assertThat(err.toString()).contains(report);
    assertThat(Files.exists(file)).isEqualTo(isCurrent);
  }

  @Test
  void anInterruptedExportWithFromContinuesWithTheSameCommand() throws IOException {
    List.of("a", "b", "c").forEach(message -> exported(message, null));
    var second = new ByteArrayOutputStream();
    new EntryJsonLine(log.get(1), log.get(0).hash()).write(second);
    Files.writeString(file, second.toString(UTF_8) + "{\"seq");
    for (String from : List.of("--from=1", "--from=4")) {
      allIsCommitted();
      assertThat(replog("export", from, "--file", file.toString())).isOne();
    }
    assertThat(err.toString()).contains("--from 1 does not fit", "--from 4 does not fit");

    String third = lines().lines().toList().getLast() + "\n";
    allIsCommitted();
    node.answers(200, JSON, "{\"hash\":\"%s\"}".formatted(log.get(1).hash()));
    node.answers(200, NDJSON, third);
    assertThat(replog("export", "--from=2", "--file", file.toString())).as("%s", err).isZero();
    assertThat(file).content().isEqualTo(second.toString(UTF_8) + third);
  }

  /** After a loss of the log, a scheduled export must not report that it has everything. */
  @Test
  void anExportFailsIfTheNodeHasFewerEntriesThanTheFile() throws IOException {
    exported("a", null);
    allIsCommitted();
    exported("b", null);
    Files.writeString(file, lines());

    assertThat(replog("export", "--file", file.toString())).isEqualTo(1);
    assertThat(err.toString()).contains("ends with entry 2, but the node has committed only 1");
  }

  @Test
  void importsCompleteLastLineWithoutLineFeed() throws IOException {
    exported("a", null);
    exported("b", null);
    Files.writeString(file, lines().stripTrailing());
    stubClusterLog("");
    node.answers(201, JSON, "{\"firstSequence\":1,\"lastSequence\":2}");
    allIsCommitted();
    assertThat(replog("import", file.toString())).as(err.toString()).isZero();
    assertThat(appends()).singleElement().asString().contains("[\"a\",\"b\"]");
  }

  @Test
  void anImportRetriesWhileTheMasterIsOverloaded() throws IOException {
    exported("a", null);
    Files.writeString(file, lines());
    stubClusterLog("");
    node.answers(503, "application/problem+json", "{\"type\":\"urn:replog:problem:overloaded\"}");
    node.answers(201, JSON, "{\"sequence\":1}");
    allIsCommitted();
    assertThat(replog("import", file.toString())).as(err.toString()).isZero();
    assertThat(appends()).hasSize(2);
  }

  @Test
  void anOvertakenImportSaysWhatItHasStoredAndWhetherItCanContinue() throws IOException {
    exported("a".repeat(1 << 20), "k");
    exported("b", null);
    Files.writeString(file, lines());
    for (int lastInLog : new int[] {3, 0}) {
      stubClusterLog("");
      node.answers(201, JSON, "{\"sequence\":1}").answers(412, PROBLEM, "{}");
      node.answers(200, JSON, VIEW.formatted("\"lastSequence\":" + lastInLog));
      assertThat(replog("import", file.toString())).isOne();
    }
    assertThat(err.toString())
        .containsSubsequence(
            "imported up to entry 1", "cannot continue", "repeat the command to continue");
  }

  @Test
  void anImportContinuesAfterRetentionHasPassedItsFirstMessages() throws IOException {
    List.of("a", "b", "c").forEach(message -> exported(message, null));
    Files.writeString(file, lines());
    node.answers(200, JSON, VIEW.formatted("\"firstSequence\":2"));
    node.answers(200, NDJSON, lines().lines().toList().get(1) + "\n");
    node.answers(201, JSON, "{\"sequence\":3}");
    node.answers(200, JSON, VIEW.formatted("\"firstSequence\":2,\"committedSequence\":3"));

    assertThat(replog("import", file.toString())).as(err.toString()).isZero();
    assertThat(appends()).singleElement().asString().contains("\"c\"", "\"expectedSequence\":3");
    assertThat(err.toString()).contains("already deleted the messages before entry 2");
  }

  @Test
  void rejectsIncompleteLastLine() throws IOException {
    exported("a", null);
    exported("b", null);
    Files.writeString(file, lines().substring(0, lines().length() - 9));
    stubClusterLog("");
    assertThat(replog("import", file.toString())).isEqualTo(1);
    assertThat(err.toString()).contains(file + ", line 2: the line is incomplete");
    assertThat(appends()).isEmpty();
  }

  @Test
  void messagesWithKeysTakeAsFewRequestsAsOthers() throws IOException {
    for (int i = 1; i <= 1200; i++) {
      exported("m" + i, i == 2 ? null : "k" + i);
    }
    Files.writeString(file, lines());
    stubClusterLog("");
    for (int first : new int[] {1, 501, 1001}) {
      node.answers(201, JSON, "{\"sequence\":%d}".formatted(first));
    }
    allIsCommitted();

    assertThat(replog("import", file.toString())).as(err.toString()).isZero();
    assertThat(appends()).hasSize(3);
    assertThat(appends().getFirst()).contains("\"keys\":[\"k1\",null,\"k3\",");
    assertThat(appends().getLast()).contains("\"k1200\"]", "\"expectedSequence\":1001");
  }

  @Test
  void reusedKeysCostABatchOneMoreRequest() throws IOException {
    List.of("k", "k", "l", "k").forEach(key -> exported("a", key));
    Files.writeString(file, lines());
    stubClusterLog("");
    node.answers(422, PROBLEM, "{\"type\":\"urn:replog:problem:key-reused\",\"indexes\":[1,3]}");
    node.answers(201, JSON, "{\"sequence\":1}");
    allIsCommitted();

    assertThat(replog("import", file.toString())).as(err.toString()).isZero();
    assertThat(appends()).hasSize(2).last().asString().contains("[\"k\",null,\"l\",null]");
    assertThat(err.toString()).contains("2 entries were appended without their idempotency keys");
  }

  @Test
  void afterALostResponseAnImportSendsWhatTheNextMasterLacks() throws IOException {
    List.of("a", "b", "c").forEach(message -> exported(message, "k" + message));
    Files.writeString(file, lines());
    String stored = lines().substring(0, lines().indexOf("{\"sequence\":3"));
    loseResponseAndShow(stored);
    node.answers(201, JSON, "{\"sequence\":3}");
    allIsCommitted();

    assertThat(replog("import", file.toString())).as(err.toString()).isZero();
    assertThat(appends()).hasSize(3);
    assertThat(appends().getLast()).contains("\"c\",\"keys\":[\"kc\"]", "\"expectedSequence\":3");

    loseResponseAndShow(stored.replace("kb", "of another client"));
    assertThat(replog("import", file.toString())).isOne();
    assertThat(err.toString()).contains("imported up to entry 1", "cannot continue");
  }

  private void loseResponseAndShow(String twoEntries) {
    stubClusterLog("");
    node.breaksOffAfter(201, JSON, "{").answers(412, PROBLEM, "{\"nextSequence\":3}");
    node.answers(200, JSON, VIEW.formatted("\"committedSequence\":2"));
    node.answers(200, NDJSON, twoEntries);
  }

  @Test
  void aSecondImportAcceptsEntriesThatWereAppendedWithoutTheirKeys() throws IOException {
    exported("a", "k");
    exported("a", "k");
    exported("b", "k");
    Files.writeString(file, lines());
    stubClusterLog(
        """
        {"sequence":1,"epoch":1,"timestamp":9,"message":"a","key":"k"}
        {"sequence":2,"epoch":1,"timestamp":9,"message":"a"}
        {"sequence":3,"epoch":1,"timestamp":9,"message":"b"}
        """);
    allIsCommitted();
    assertThat(replog("import", file.toString())).as(err.toString()).isZero();
    assertThat(err.toString()).contains("2 entries were appended without their idempotency keys");
    assertThat(appends()).isEmpty();
  }

  @Test
  void importFailsIfClusterDeduplicatesContent() throws IOException {
    exported("a", null);
    exported("a", null);
    Files.writeString(file, lines());
    stubClusterLog(lines().lines().toList().getFirst() + "\n");
    node.answers(201, JSON, "{\"sequence\":1}", REPLAYED);
    assertThat(replog("import", file.toString())).isEqualTo(1);
    assertThat(err.toString())
        .contains("entry 2 has the same content as entry 1", "deduplication=key")
        .doesNotContain("the cluster has");
  }

  @Test
  void exportDoesNotOverwriteOtherFiles() throws IOException {
    for (String foreign : List.of("my notes", "{\"a\":1}", "{\"sequences\":")) {
      Files.writeString(file, foreign);
      assertThat(replog("export", "--file", file.toString())).isEqualTo(1);
      assertThat(Files.readString(file)).isEqualTo(foreign);
    }
    assertThat(err.toString()).contains(file + " exists and is not an export");
    assertThat(node.requests()).isEmpty();
    // an incomplete export is not truncated either if the cluster does not respond
    Files.writeString(file, "{\"sequence\":1,");
    assertThat(replog("export", "--file", file.toString())).isNotZero();
    assertThat(Files.readString(file)).isEqualTo("{\"sequence\":1,");
  }

  @Test
  void exportNamesTheRemedyForAFileInWhichAPowerCutHasLeftZeros() throws IOException {
    exported("a", null);
    int intact = lines().length();
    exported("b", null);
    exported("c", null);
    byte[] content = lines().getBytes(UTF_8);
    Arrays.fill(content, intact + 5, intact + 50, (byte) 0);
    Files.write(file, content);

    assertThat(replog("export", "--file", file.toString())).isEqualTo(1);
    assertThat(err.toString()).contains("line 2", "truncate this file to its first " + intact);
    assertThat(file).hasBinaryContent(content);

    Files.write(file, new byte[100]);
    assertThat(replog("export", "--file", file.toString())).isEqualTo(1);
    assertThat(err.toString()).contains("not an export of replog; export to a new file");
  }

  @Test
  void importsAnExportAsOtherProgramsSaveIt() throws IOException {
    exported("a", null);
    exported("b\u2028", null);
    assertThat(lines()).contains("b\\u2028");
    List<byte[]> forms =
        List.of(
            gzip(lines()),
            lines().getBytes(StandardCharsets.UTF_16),
            ("\ufeff" + lines().replace("\n", "\r\n")).getBytes(StandardCharsets.UTF_16LE),
            gzip(lines().substring(0, 50), lines().substring(50)),
            ("\ufeff" + lines()).getBytes(UTF_8),
            ("\ufeff\n" + lines().replace("\n", "\r\n\r\n") + " ").getBytes(UTF_8),
            lines()
                .replace("\"epoch\":1", "\"key\":null,\"Epoch\":1.0")
                .replace(":5,", ":\"5\",")
                .getBytes(UTF_8));
    for (byte[] form : forms) {
      Files.write(file, form);
      stubClusterLog("");
      node.answers(201, JSON, "{\"firstSequence\":1,\"lastSequence\":2}");
      allIsCommitted();
      assertThat(replog("import", file.toString())).as(err.toString()).isZero();
    }
    assertThat(appends())
        .hasSameSizeAs(forms)
        .allMatch(append -> append.contains("[\"a\",\"b\\u2028\"]"));
  }

  @Test
  void streamFramesGoWholeAndApartFromMessages() throws IOException {
    exported("m", null);
    StreamRow row = exportedStream("a", null);
    exportedStream("a", row);
    exported(log.get(1).message(), null); // a message may have any text
    exportedStream("b", null);
    String whole = lines();
    Files.writeString(file, whole.substring(0, whole.lastIndexOf("{\"sequence\"")));
    stubClusterLog("");
    for (int first : new int[] {1, 2, 5}) {
      node.answers(201, JSON, "{\"sequence\":%d}".formatted(first));
    }
    allIsCommitted();
    assertThat(replog("import", file.toString())).isEqualTo(1);
    assertThat(err.toString()).contains("imported up to entry 5", "only a part of the next write");

    Files.writeString(file, whole);
    stubClusterLog(whole.substring(0, whole.indexOf("{\"sequence\":6")));
    node.answers(201, JSON, "{\"sequence\":6}");
    allIsCommitted();
    assertThat(replog("import", file.toString())).as(err.toString()).isZero();
    assertThat(node.requests())
        .filteredOn(request -> request.line().startsWith("POST"))
        .map(
            request ->
                request.line().contains("import=true")
                    + " "
                    + request.body().split("001E", -1).length)
        .containsExactly("false 1", "true 4", "false 2", "true 3");

    stubClusterLog(whole.replace("\"key\":\"\",", ""));
    assertThat(replog("import", file.toString())).isEqualTo(1);
    assertThat(err.toString()).contains("its entry 2 differs");
  }

  @Test
  void anImportNamesTheStreamsWhoseBeginningTheFileLacks() throws IOException {
    StreamRow old = exportedStream("old", null);
    StreamRow source = exportedStream("source", null);
    StreamRow deleted = exportedStream("deleted", null);
    exportedStream("halved", null);
    exportedStream("old", old);
    exportedStream("deleted", deleted);
    exportedStream("new", exportedStream("new", null));
    StreamFrame frame = new StreamFrame(log.size() + 1L);
    frame.create(StreamRow.of("fork", 2, source.settings(), source.tail(), 0));
    frame.delete("deleted");
    exported(frame);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (Entry entry : log.subList(7, log.size())) {
      new EntryJsonLine(entry, out.size() == 0 ? log.get(6).hash() : null).write(out);
    }
    Files.write(file, out.toByteArray());
    stubClusterLog("");
    node.answers(201, JSON, "{\"sequence\":1}");
    allIsCommitted();

    assertThat(replog("import", file.toString(), "--renumber")).as(err.toString()).isZero();
    assertThat(err.toString().lines().filter(line -> line.contains("lacks the beginning")))
        .map(line -> line.replaceAll(".* the stream (.*), so .*", "$1"))
        .containsExactly("fork", "halved", "old");
  }

  @Test
  void anImportLeavesOutTheRestOfACommitThatBeganBeforeTheFile() throws IOException {
    StreamRow stock = exportedStream("stock", null);
    StreamFrame commit = new StreamFrame(log.size() + 1L);
    StreamBody secret = StreamBody.of("secret".getBytes(UTF_8), false);
    commit.append(stock, secret, RowChange.NONE);
    StreamRow order = commit.create(StreamRow.of("order", 2, stock.settings(), null, 0));
    commit.append(order, secret, RowChange.NONE);
    exported(commit);
    exported("plain", null);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (Entry entry : log.subList(3, log.size())) {
      new EntryJsonLine(entry, out.size() == 0 ? log.get(2).hash() : null).write(out);
    }
    Files.write(file, out.toByteArray());
    stubClusterLog("");
    node.answers(201, JSON, "{\"sequence\":1}");
    allIsCommitted();

    assertThat(replog("import", file.toString(), "--renumber")).as(err.toString()).isZero();
    assertThat(node.requests())
        .anyMatch(request -> request.body().contains("plain"))
        .noneMatch(request -> request.body().contains("secret"));
    assertThat(err.toString())
        .contains("rest of that write, up to entry 5", "beginning of the stream order");
  }

  /** Exports an append; without a row, one frame that also creates the stream. */
  private StreamRow exportedStream(String name, @Nullable StreamRow row) {
    StreamFrame frame = new StreamFrame(log.size() + 1L);
    StreamRow before =
        row != null ? row : frame.create(StreamRow.of(name, 1, StreamSettings.of("a/b"), null, 0));
    StreamRow after = frame.append(before, StreamBody.of(new byte[] {'x'}, false), RowChange.NONE);
    exported(frame);
    return after;
  }

  private void exported(StreamFrame frame) {
    String key = "";
    for (byte[] payload : frame.payloads()) {
      exported(new String(payload, UTF_8), key);
      key = null;
    }
  }

  private static byte[] gzip(String... members) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    for (String member : members) {
      try (GZIPOutputStream out = new GZIPOutputStream(packed)) {
        out.write(member.getBytes(UTF_8));
      }
    }
    return packed.toByteArray();
  }

  @Test
  void anUnreadableFormIsNamed() throws IOException {
    exported("a", null);
    Files.writeString(file, lines(), StandardCharsets.UTF_16);
    assertThat(replog("export", "--file", file.toString())).isEqualTo(1);
    Files.write(file, gzip(lines()));
    assertThat(replog("export", "--file", file.toString())).isEqualTo(1);
    assertThat(file).hasBinaryContent(gzip(lines()));
    Files.write(file, Arrays.copyOf(gzip(lines()), 60));
    stubClusterLog("");
    assertThat(replog("import", file.toString())).isEqualTo(1);
    assertThat(err.toString())
        .containsSubsequence("is UTF-16", "is compressed with gzip", "is incomplete or damaged");
    assertThat(appends()).isEmpty();
  }

  @Test
  void anImportWarnsOfAnEmptyFile() throws IOException {
    Files.writeString(file, "");
    stubClusterLog("");
    allIsCommitted();
    assertThat(replog("import", file.toString())).isZero();
    assertThat(err.toString()).contains("is empty; nothing was imported");
  }
}
