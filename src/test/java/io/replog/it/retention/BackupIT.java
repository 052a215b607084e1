package io.replog.it.retention;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.harness.Answer;
import io.replog.it.harness.Append;
import io.replog.it.harness.Json;
import io.replog.it.harness.Processes;
import io.replog.it.harness.TestCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** A log has the same entries after an export and an import. */
@Tag("slow")
class BackupIT {
  @RegisterExtension final Processes processes = Processes.ofOneTest();

  @Test
  void anImportRestoresAllExportedEntries() throws IOException {
    TestCluster from = TestCluster.with(processes).secondaries(1).make().start();
    from.api().append(Append.batch(IntStream.range(0, 700).mapToObj(i -> "m" + i).toList()));
    from.api().append(Append.of("žluť \" \u0000 \ud83d\ude00").key("a key"));
    from.api().append(Append.batch(List.of("b", "c")).key("of two"));
    Path file = from.master().data().resolveSibling("backup.ndjson");
    assertThat(export(from, file).exitCode()).isZero();
    String complete = Files.readString(file);
    assertThat(complete.lines()).hasSize(703);
    assertThat(run("export", "--url", url(from)).out()).isEqualTo(complete);

    TestCluster to = TestCluster.with(processes).secondaries(1).make().start();
    Processes.Finished imported = load(to, file);
    assertThat(imported.exitCode()).as(imported.err()).isZero();
    assertSameMessages(from, to);
    Answer again = to.api().append(Append.of("žluť \" \u0000 \ud83d\ude00").key("a key"));
    assertThat(again.json().number("sequence")).isEqualTo(701);
    // the import has split the batch, and its key still prevents a duplicate
    to.api().append(Append.batch(List.of("b", "c")).key("of two")).expectProblem(422, "key-reused");

    // an export that ended in the middle of a line continues there, and adds newer entries
    Files.writeString(file, complete.substring(0, complete.length() / 2));
    from.api().append("later");
    assertThat(export(from, file).exitCode()).isZero();
    assertThat(Files.readString(file)).startsWith(complete);
    Files.writeString(file, Files.readString(file) + "\n");
    from.api().append("after a blank line");
    assertThat(export(from, file).exitCode()).isZero();
    assertThat(load(to, file).exitCode()).isZero();
    assertSameMessages(from, to);
    to.assertEqualLogs();

    assertFails(load(from, file.resolveSibling("none")), "cannot read");
    to.api().append("of its own");
    assertFails(load(to, file), "the cluster is not empty");
    assertFails(export(to, file), "of a different log");
    String last = complete.lines().skip(702).findFirst().orElseThrow();
    Files.writeString(file, complete.replace(last, last.replace("\"c\"", "\"d\"")), UTF_8);
    assertFails(load(to, file), "line 703: the hash of entry 703 does not match");
    assertFails(export(from, file), "line 703: the hash of entry 703 does not match");
  }

  @Test
  void anImportOfKeysIsRefusedIfTheMasterComparesContents() throws IOException {
    TestCluster from = TestCluster.with(processes).secondaries(0).make().start();
    from.api().append(Append.of("a").key("k"));
    from.api().append(Append.batch(List.of("b", "c")));
    from.api().append(Append.of("d").key("l"));
    Path file = from.master().data().resolveSibling("backup.ndjson");
    assertThat(export(from, file).exitCode()).isZero();
    TestCluster to =
        TestCluster.with(processes)
            .secondaries(0)
            .setting("REPLOG_DEDUPLICATION", "content")
            .make()
            .start();

    assertFails(load(to, file), "needs deduplication=key");
    assertThat(to.api().messages()).isEmpty();
  }

  private static void assertFails(Processes.Finished command, String why) {
    assertThat(command.exitCode()).isNotZero();
    assertThat(command.err()).contains(why);
  }

  private static void assertSameMessages(TestCluster one, TestCluster other) {
    assertThat(other.api().records().stream().map(BackupIT::exportedMembers).toList())
        .isEqualTo(one.api().records().stream().map(BackupIT::exportedMembers).toList());
  }

  private static Map<String, Object> exportedMembers(Json entry) {
    return Map.of(
        "sequence",
        entry.number("sequence"),
        "message",
        entry.text("message"),
        "key",
        entry.has("key") ? entry.text("key") : "");
  }

  private Processes.Finished export(TestCluster from, Path file) {
    return run("export", "--url", url(from), "--file", file.toString());
  }

  private Processes.Finished load(TestCluster to, Path file) {
    return run("import", file.toString(), "--url", url(to));
  }

  private Processes.Finished run(String... arguments) {
    return processes.run(arguments);
  }

  private static String url(TestCluster of) {
    return of.master().url().toString();
  }
}
