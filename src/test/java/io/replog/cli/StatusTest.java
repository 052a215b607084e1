package io.replog.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.StubNode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The commands {@code status}, {@code at-risk} and {@code remove-secondary}. */
@Timeout(60)
class StatusTest {
  private static final String JSON = "application/json";

  @AutoClose private final StubNode node = new StubNode();
  private final StringWriter out = new StringWriter();

  private int replog(String... arguments) {
    return Commands.commandLine(new CommandsTest.Top(), (kind, options) -> 0)
        .setOut(new PrintWriter(out, true))
        .execute(
            Stream.concat(Stream.of(arguments), Stream.of("--url", node.url().toString()))
                .toArray(String[]::new));
  }

  @Test
  void statusPrintsTable() {
    node.answers(
        200,
        JSON,
        """
        {"clusterId":"c1","node":"master-0","role":"MASTER","mode":"READ_ONLY",
         "version":"1.2.0","modeReason":"NO_QUORUM","epoch":3,"lastSequence":42,"committedSequence":40,
         "active":{"node":"master-0","url":"http://m:8080"},
         "quorum":{"copies":3,"majority":2,"available":1},
         "nodes":[{"node":"secondary-0","role":"SECONDARY","url":"http://s:8081",
          "status":"UNHEALTHY","voting":true,"state":"RETRYING","lastSequence":40,"lag":2,
          "lastContactMs":5000},
          {"node":"secondary-1","role":"SECONDARY","url":"http://t:8081",
          "status":"UNHEALTHY","voting":false,"state":"RETRYING","lastSequence":0,"lag":42}]}\
        """);
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines())
        .containsExactly(
            "cluster c1",
            "READ_ONLY (NO_QUORUM)  committed 40  copies 1 of 3, majority 2",
            "NODE         ROLE       STATUS     LAST  LAG  EPOCH  STATE     URL",
            "master-0     MASTER     HEALTHY      42    0      3  -         http://m:8080",
            "secondary-0  SECONDARY  UNHEALTHY    40    2      -  RETRYING  http://s:8081",
            // never answered this master, so its log is unknown
            "secondary-1  SECONDARY  UNHEALTHY     -    -      -  RETRYING  http://t:8081",
            "Version: 1.2.0 on all nodes that answer.");
  }

  @Test
  void statusNamesADroppedSecondaryOnceWithBothRemedies() {
    node.answers(
        200,
        JSON,
        """
        {"node":"m","role":"MASTER","droppedSecondaries":[{"node":"s","url":"http://s:8081"}]}
        """);
    assertThat(replog("status")).isZero();
    assertThat(out.toString())
        .containsOnlyOnce("Dropped: s at http://s:8081 is on the list of m, but")
        .contains("take it off the list", "restart the masters");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          "1.2.0" | "1.2.0" | Version: 1.2.0 on all nodes that answer.
          "1.3.0" | "1.2.0" | Version: 1.2.0 on m, t; 1.3.0 on s.
          """)
  void statusTakesEachVersionFromTheNodeOrElseFromItsLink(String own, String linked, String line) {
    node.answers(
            200,
            JSON,
            """
            {"node":"m","version":"1.2.0","role":"MASTER","nodes":[{"node":"s","status":"HEALTHY"}],
             "links":[{"node":"s","version":%s},{"node":"t","version":%<s}]}\
            """
                .formatted(linked))
        .answersTo(
            "/nodes/s/cluster",
            200,
            JSON,
            "{\"node\":\"s\",\"role\":\"SECONDARY\",\"version\":%s}".formatted(own));
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines()).containsOnlyOnce(line);
  }

  @Test
  void statusNamesTimestampsThatLag() {
    node.answers(200, JSON, "{\"node\":\"m\",\"role\":\"MASTER\",\"clockOffsetMs\":28800000}");
    assertThat(replog("status")).isZero();
    assertThat(out.toString()).contains("timestamps 28800 s behind the master's clock");
  }

  @Test
  void statusSaysWhatAMasterStillFetchesAndWhatWaitsForIt() {
    node.answers(
        200,
        JSON,
        """
        {"clusterId":"c1","node":"master-0","role":"MASTER","mode":"READ_WRITE","epoch":1,
         "compaction":{"state":"on","boundary":9,"missingFiles":2,"lostFiles":0,
          "backfill":{"bytes":3145728,"hasSource":true,"awaitedBy":"the removal of secondary-1"}},
         "problems":[{"kind":"BACKFILL_WAITS","nodes":["master-0"],
          "cause":"the removal of secondary-1 waits for them"}]}\
        """);
    assertThat(replog("status")).isZero();
    assertThat(out.toString())
        .contains(
            "Backfill: master-0 still fetches 3.0 MiB of kept files",
            "Cause: the removal of secondary-1 waits for them");
  }

  @Test
  void statusNamesTheArchivesGapsAndTheStreamThatHoldsRetention() {
    node.answers(
        200,
        JSON,
        """
        {"clusterId":"c1","node":"master-0","role":"MASTER","mode":"READ_WRITE","epoch":1,
         "archive":{"url":"s3://b","archivedSequence":200,"lagMs":0,
          "gaps":[{"from":2,"to":2},{"from":41,"to":160}]},
         "compaction":{"state":"on","boundary":9,"liveBytes":3145728,"deadBytes":0,
          "heldBy":"secondary-1 is absent","missingFiles":2,"lostFiles":0},
         "streams":{"count":7,"memoryBytes":30,"producerBytes":18,"memoryLimitBytes":120,
          "lowDisks":[{"node":"secondary-1","freeBytes":3145728,"reserveBytes":2097152}],
          "retentionHeldBy":{"stream":"chat\\n42","sequence":5}}}\
        """);
    assertThat(replog("status")).isZero();
    assertThat(out.toString())
        .contains(
            "has the log up to entry 200 except for 2, 41 to 160, and is 0 s behind",
            "Streams: 7, using 25 % of replog.streams.memory.",
            "Producers and keys: 60 % of the streams' memory. With replog.streams.producer-age",
            "Compaction: on, 3 MiB live and 0 MiB dead, up to entry 8.",
            "Compaction waits: secondary-1 is absent.",
            "Kept files: 2 still to fetch",
            "Low disk: secondary-1 has 3 MiB free, and keeps 2 MiB",
            "the stream chat" + '\\' + "u000a42 needs the log from entry 5 on");
  }

  @Test
  void statusExplainsTheDisksOfTheNodesThatReportThem() {
    node.answers(
            200,
            JSON,
            """
            {"node":"master-0","role":"MASTER","mode":"READ_WRITE","lastSequence":9,"nodes":[
             {"node":"new","status":"HEALTHY"},
             {"node":"hung","status":"HEALTHY"},{"node":"down","status":"UNHEALTHY"}],
             "storage":{"logBytes":157286400,"keptBytes":1536,"freeBytes":21474836480,
              "leftBehind":[{"node":"down","bytesToCopy":3072}],"oldest":{
              "sequence":5,"reason":"LATER","heldBy":"a\\nb","remedy":"wait","stuck":true}}}\
            """)
        .answersTo(
            "/nodes/new/cluster",
            200,
            JSON,
            "{\"node\":\"new\",\"role\":\"SECONDARY\",\"storage\":{\"logBytes\":1023}}")
        .answersTo("/nodes/hung/cluster", 502, "application/problem+json", "{\"status\":502}");
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines().dropWhile(line -> !line.startsWith("Disk")))
        .containsExactly(
            "Disk of master-0: log 150.0 MiB, kept files 1.5 KiB, 20.0 GiB free.",
            "Disk of new: log 1023 B, free space unknown.",
            "down has been left behind: the other nodes free their disks without it. It will have"
                + " to copy up to 3.0 KiB.",
            "The oldest entry, 5, cannot be freed because a" + '\\' + "u000ab.",
            "  Remedy: wait.");
  }

  @ParameterizedTest
  @CsvSource({
    "412, 80000000000, NO_RETENTION, false, --output=text, false",
    "412, 80000000000, TRIMMING, false, --output=text, false",
    "412, 80000000000, NO_RETENTION, false, --remedy, true",
    "412, 200000000, NO_RETENTION, false, --output=text, true",
    "9000000000, 2000000000, RETENTION, false, --output=text, true",
    "412, 80000000000, DEDUPLICATION, true, --output=text, true",
    "412, 80000000000, STREAM, false, --output=text, true"
  })
  void aHealthyClusterGetsARemedyOnlyOnRequest(
      long log, long free, String reason, boolean stuck, String option, boolean hasRemedy) {
    node.answers(
        200,
        JSON,
        """
        {"node":"master-0","role":"MASTER","mode":"READ_WRITE","lastSequence":9,
         "storage":{"logBytes":%d,"freeBytes":%d,"oldest":{
          "sequence":1,"reason":"%s","heldBy":"of this","remedy":"wait","stuck":%s}}}\
        """
            .formatted(log, free, reason, stuck));
    assertThat(replog("status", option)).isZero();
    assertThat(out.toString().lines().toList().getLast())
        .endsWith(hasRemedy ? "  Remedy: wait." : "stays because of this.");
  }

  @Test
  void conditionsThatNoProblemNamesShareOneRemedy() {
    node.answers(
            200,
            JSON,
            """
            {"node":"m0","role":"MASTER","masters":[{"node":"m1","status":"HEALTHY"}],"nodes":[
             {"node":"s0","status":"HEALTHY"},{"node":"s1","status":"HEALTHY"},
             {"node":"s2","status":"SUSPECTED"}],"conditions":[
             {"node":"m0","condition":"DISK_SLOW","sinceMs":180000,"detail":"300 ms"},
             {"node":"s0","condition":"DISK_STALLED","sinceMs":7100,"detail":"12 s"},
             {"node":"s2","condition":"LATER","sinceMs":0,"detail":"a\\nb"}]}\
            """)
        .answersTo(
            "/nodes/m1/cluster",
            200,
            JSON,
            """
            {"node":"m1","role":"STANDBY","conditions":[
             {"node":"m1","condition":"DISK_FULL","sinceMs":1000,"detail":"no room"},
             {"node":"s0","condition":"DISK_STALLED","sinceMs":8000,"detail":"13 s"}]}\
            """);
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines().skip(3).limit(5).map(row -> row.split(" +", -1)[2]))
        .containsExactly("SICK", "SICK", "SICK", "HEALTHY", "SUSPECTED");
    assertThat(out.toString().lines().skip(9))
        .containsExactly(
            "m0 has had DISK_SLOW for 3 min: 300 ms.",
            "m1 has had DISK_FULL for 1 s: no room.",
            "s0 has had DISK_STALLED for 7 s: 12 s.",
            "s2 has had LATER for 0 s: a" + '\\' + "u000ab.",
            "  Remedy: see docs/operate/troubleshooting.md#a-node-is-sick.");
  }

  @Test
  void statusJoinsTheListsOfProblems() {
    String problem =
        """
        {"kind":"%s","severity":"%s","nodes":["s"],"summary":"%s","cause":"a\\nb",
         "remedy":"act","runbook":"docs/README.md"}\
        """;
    node.answers(
            200,
            JSON,
            """
            {"node":"m","role":"MASTER","nodes":[{"node":"s","status":"HEALTHY"}],
             "storage":{"logBytes":0},"problems":[%s]}\
            """
                .formatted(problem.formatted("LATER", "WARNING", "by the master")))
        .answersTo(
            "/nodes/s/cluster",
            200,
            JSON,
            "{\"node\":\"s\",\"role\":\"SECONDARY\",\"problems\":[%s,%s]}"
                .formatted(
                    problem.formatted("LATER", "WARNING", "again"),
                    problem.formatted("LIMIT_NEAR", "CRITICAL", "its own")));
    assertThat(replog("status")).isZero();
    List<String> lines =
        Stream.of("its own", "by the master")
            .flatMap(
                summary ->
                    Stream.of(
                        "Problem: " + summary + ".",
                        "  Cause: a" + '\\' + "u000ab.",
                        summary.equals("its own")
                            ? "  Remedy: act."
                            : "  Remedy: as for \"its own\".",
                        "  See docs/README.md"))
            .toList();
    assertThat(out.toString().lines().skip(7).toList()).isEqualTo(lines);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          disk full        | DISK_SPACE   | m   | The disk of m is full | full by an injected fault | true
          disk full        | DISK_SPACE   | m,s | The disks are full    | full by an injected fault | false
          disk full        | DISK_SPACE   | m   | Kubernetes may evict  | 9 MiB free                | false
          100 % errors     | DISK_SPACE   | m   | The disk of m is full | no space left             | false
          fsync delay 9 ms | NODE_SICK    | m   | m: disk stalled       | an fsync runs             | true
          fsync delay 9 ms | NODE_SICK    | m   | m: disk failed        | an I/O error              | false
          delay 9 ms       | NODE_SICK    | m   | m: disk slow          | fsyncs take 900 ms        | false
          cut off from s   | NODE_SILENT  | m   | m does not answer     | silence                   | true
          disk full        | NODE_SILENT  | m   | m does not answer     | silence                   | false
          delay 9 ms       | APPENDS_WAIT | m   | 1 append has waited   | a delay                   | true
          """)
  void aFaultIsTheRemedyOnlyOfWhatItCanCause(
      String fault, String kind, String nodes, String summary, String cause, boolean isRemedy) {
    node.answers(
        200,
        JSON,
        """
        {"node":"m","role":"MASTER","storage":{"logBytes":0},"problems":[
         {"kind":"FAULT_INJECTED","nodes":["m"],"summary":"m has an injected fault: %s","remedy":"end it"},
         {"kind":"%s","nodes":["%s"],"summary":"%s","cause":"%s","remedy":"repair it"}]}\
        """
            .formatted(fault, kind, nodes.replace(",", "\",\""), summary, cause));
    assertThat(replog("status")).isZero();
    assertThat(out.toString())
        .contains(isRemedy ? "Remedy: as for \"m has an injected fault" : "Remedy: repair it.");
  }

  @ParameterizedTest
  @CsvSource({"MASTER, m0, m1 does not answer", "STANDBY, m1, m0 cannot reach m1"})
  void aMasterBehindAFirewallIsAProblem(String role, String active, String summary) {
    node.answers(
            200,
            JSON,
            """
            {"node":"m0","role":"%s","active":{"node":"%s"},"problems":[],"storage":{},
             "masters":[{"node":"m1","url":"http://m1:8080","status":"HEALTHY"}]}\
            """
                .formatted(role, active))
        .answersTo("/nodes/m1/cluster", 502, "application/problem+json", "{\"status\":502}");
    assertThat(replog("status")).isZero();
    assertThat(out.toString())
        .contains("Problem: " + summary + ".", "m0 gets no response from http://m1:8080");
  }

  @Test
  void whatAListHasStandsOnce() {
    String problem =
        """
        {"kind":"%s","severity":"WARNING","nodes":%s,"summary":"%s","cause":"%s","remedy":"%s"}\
        """;
    node.answers(
        200,
        JSON,
        """
        {"node":"m","role":"MASTER","lastSequence":9,"active":{"node":"m"},
         "quorum":{"copies":2,"majority":2},"nodes":[{"node":"s","voting":true}],
         "discovery":{"machines":{"m":"x","s":"x"}},
         "conditions":[{"node":"m","condition":"DISK_SLOW","sinceMs":0,"detail":"300 ms"}],
         "expiringCertificate":{"subject":"CN=m","notAfter":"2027-03-01T12:00:00Z"},
         "nearLimits":[{"limit":"followers","usedPercent":93}],
         "compaction":{"state":"on","boundary":9,"heldBy":"s is slow; replace it now"},
         "storage":{"logBytes":0,"oldest":{"sequence":1,"reason":"COMPACTION","heldBy":"s is slow",
          "remedy":"replace it now","stuck":true}},"problems":[%s,%s,%s,%s,%s]}\
        """
            .formatted(
                problem.formatted("NODE_SICK", "[\"m\"]", "m: disk slow", "slow", "more IOPS"),
                problem.formatted(
                    "COMPACTION_WAITS",
                    "[]",
                    "Compaction waits",
                    "s is slow; replace it now",
                    "remove it"),
                problem.formatted(
                    "SHARED_MACHINE", "[]", "One machine", "x holds 2 of 2", "add one"),
                problem.formatted("LIMIT_NEAR", "[\"m\"]", "m nears it", "93 %", "raise it"),
                problem.formatted(
                    "CERTIFICATE_EXPIRES", "[\"m\"]", "expiry", "CN=m", "replace it")));
    assertThat(replog("status")).isZero();
    for (String once :
        List.of("CN=m", "93 %", "Compaction waits", "replace it now", "IOPS", "holds 2 of 2")) {
      assertThat(out.toString()).containsOnlyOnce(once);
    }
    assertThat(out.toString())
        .contains("m has had DISK_SLOW", "Compaction: on", "The oldest entry");
    assertThat(out.toString().lines()).filteredOn(line -> line.contains("Remedy")).hasSize(5);
  }

  @ParameterizedTest
  @CsvSource({
    "x, y, x, x, y, 'the machine x holds 2 of 3 copies (a, b)'",
    "x, x, x, y, z, 'all masters run on the machine x (m, n)'",
    "x, y, x, y, z,"
  })
  void whileNoMasterLeadsStatusFindsSharedMachinesItself(
      String m, String n, String a, String b, String c, String warning) {
    node.answers(
            200,
            JSON,
            """
            {"node":"m","role":"STANDBY","quorum":{"copies":3,"majority":2},"masters":[{"node":"n"}],
             "nodes":[{"node":"a","voting":true},{"node":"b","voting":true},{"node":"c","voting":true}],
             "discovery":{"machines":{"m":"%s","n":"%s","a":"%s","b":"%s","c":"%s"}}}\
            """
                .formatted(m, n, a, b, c))
        .answersTo("/nodes/n/cluster", 502, "application/problem+json", "{\"status\":502}");
    assertThat(replog("status")).isZero();
    var warnings =
        assertThat(out.toString().lines()).filteredOn(line -> line.startsWith("Warning"));
    if (warning == null) {
      warnings.isEmpty();
    } else {
      warnings.singleElement().asString().contains(warning);
    }
  }

  @Test
  void nodesWithTheSameProblemShareOneEntry() {
    String lacks =
        """
        "storage":{"logBytes":0},"problems":[{"kind":"KEPT_FILES_MISSING","nodes":["%s"],
         "summary":"%<s lacks kept files","cause":"%s","remedy":"act","runbook":"there"}]}\
        """;
    node.answers(
        200,
        JSON,
        """
        {"node":"m","role":"MASTER","nodes":[{"node":"s0","status":"HEALTHY"},
         {"node":"s1","status":"HEALTHY"}],\
        """
            + lacks.formatted("m", "one"));
    for (String id : List.of("s0", "s1")) {
      node.answersTo(
          "/nodes/" + id + "/cluster",
          200,
          JSON,
          "{\"node\":\"" + id + "\",\"role\":\"SECONDARY\"," + lacks.formatted(id, "two"));
    }
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines().dropWhile(line -> !line.startsWith("Problem")))
        .containsExactly(
            "Problem: m lacks kept files (also s0, s1).",
            "  Cause: m: one.",
            "  Cause: s0: two.",
            "  Cause: s1: two.",
            "  Remedy: act.",
            "  See there");
  }

  @Test
  void aSecondaryThatIsAwayHasOneRemedyWhichDeletesNothing() {
    String cluster =
        """
        {"node":"m","role":"MASTER","lastSequence":9,
         "compaction":{"state":"on","boundary":9,"heldBy":"s is absent; delete its claim"},
         "storage":{"logBytes":0,"oldest":{"sequence":1,"reason":"COMPACTION",
          "heldBy":"s is absent","remedy":"delete its claim","stuck":true}},
         "problems":[{"kind":"NODE_SILENT","nodes":["s"],"remedy":"describe the pod"}]}\
        """;
    node.answers(200, JSON, cluster).answers(200, JSON, cluster);
    assertThat(replog("status")).isZero();
    assertThat(out.toString())
        .contains("Compaction waits: s is absent.", "Remedy: describe the pod.")
        .doesNotContain("claim");
    assertThat(replog("status", "--remedy")).isZero();
    assertThat(out.toString()).containsOnlyOnce("Remedy: delete its claim.");
  }

  @ParameterizedTest
  @CsvSource({
    "NODE_SILENT, the archive does not have all kept files yet, true",
    "NODE_SILENT, s-10 is absent, true",
    "NODE_SILENT, s-1 is absent, false",
    "DISKS_LOST, s-1 does not have all kept files yet, false",
    "NODE_SILENT, the master has no majority, false",
    "LIMIT_NEAR, s-1 is absent, true"
  })
  void aMissingNodeHidesOnlyTheRemedyOfItsOwnHold(String kind, String hold, boolean hasRemedy) {
    node.answers(
        200,
        JSON,
        """
        {"node":"m","role":"MASTER","lastSequence":9,"problems":[{"kind":"%s","nodes":["s-1"]}],
         "compaction":{"state":"on","boundary":9,"heldBy":"%s; free compaction"},
         "storage":{"logBytes":0,"oldest":{"sequence":1,"reason":"COMPACTION",
          "heldBy":"%<s","remedy":"free the entry","stuck":true}}}\
        """
            .formatted(kind, hold));
    assertThat(replog("status")).isZero();
    assertThat(out.toString())
        .contains("Compaction waits: " + hold + (hasRemedy ? "; free compaction." : "."));
    assertThat(out.toString().contains("Remedy: free the entry.")).isEqualTo(hasRemedy);
  }

  @ParameterizedTest
  @CsvSource({
    "STANDBY, CERTIFICATE_EXPIRES, it is old, true",
    "STANDBY, NO_MASTER, no majority answers, false",
    "MASTER, NODE_SILENT, s is silent; no majority answers, false",
    "STANDBY, NO_MASTER, s came back empty, false",
    "MASTER, LIMIT_NEAR, 93 %, true",
    "MASTER, DISKS_LOST, s came back empty, false"
  })
  void theReasonForRefusedAppendsStandsUnlessAProblemHasIt(
      String role, String kind, String cause, boolean hasLine) {
    node.answers(
        200,
        JSON,
        """
        {"node":"m","role":"%s","mode":"READ_ONLY","modeDetail":"no majority answers",
         "problems":[{"kind":"%s","nodes":["m"],"cause":"%s"}]}\
        """
            .formatted(role, kind, cause));
    assertThat(replog("status")).isZero();
    assertThat(out.toString()).contains("Cause: " + cause);
    assertThat(out.toString().contains("m accepts no appends: no majority answers."))
        .isEqualTo(hasLine);
  }

  @Test
  void statusWarnsOfTwoActiveMasters() {
    node.answers(
            200,
            JSON,
            """
            {"clusterId":"c1","node":"master-0","role":"MASTER","mode":"READ_ONLY",
             "modeReason":"NO_QUORUM","epoch":1,"lastSequence":3,"committedSequence":2,
             "version":"1.2.0","active":{"node":"master-0","url":"http://m0:8080"},"masters":[
             {"node":"master-1","url":"http://m1:8080","status":"UNHEALTHY"},
             {"node":"master-2","url":"http://m2:8080","status":"HEALTHY"}]}\
            """)
        .answersTo(
            "/nodes/master-1/cluster",
            200,
            JSON,
            """
            {"node":"master-1","role":"MASTER","mode":"READ_WRITE","epoch":2,"lastSequence":9,
             "version":"1.2.0"}\
            """)
        .answersTo("/nodes/master-2/cluster", 502, "application/problem+json", "{\"status\":502}");
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines())
        .containsExactly(
            "cluster c1",
            "READ_ONLY (NO_QUORUM)  committed 2",
            "NODE      ROLE     STATUS     LAST  LAG  EPOCH  STATE  URL",
            "master-0  MASTER   HEALTHY       3    0      1  -      http://m0:8080",
            "master-1  MASTER   HEALTHY       9    -      2  -      http://m1:8080",
            "master-2  STANDBY  UNHEALTHY     -    -      -  -      http://m2:8080",
            "Version: 1.2.0 on all nodes that answer.",
            "master-0 believes that it leads (epoch 1) and accepts no appends, but master-1 leads"
                + " since epoch 2.",
            "Problem: master-2 does not answer.",
            "  Cause: master-0 gets no response from http://m2:8080.",
            "  Remedy: start that node. If it runs, open the firewall to its port.",
            "  See docs/operate/troubleshooting.md#a-node-cannot-reach-the-master");
  }

  @Test
  void statusShowsTheLagOfEachStandbyAsTheActiveMasterKnowsIt() {
    node.answers(
            200,
            JSON,
            """
            {"node":"m1","role":"STANDBY","lastSequence":2,"active":{"node":"m0"},
             "masters":[{"node":"m0","status":"HEALTHY"},{"node":"m2","status":"HEALTHY"}]}\
            """)
        .answersTo(
            "/nodes/m0/cluster",
            200,
            JSON,
            """
            {"node":"m0","role":"MASTER","masters":[{"node":"m1","lag":7},{"node":"m2","lag":4}]}\
            """)
        .answersTo(
            "/nodes/m2/cluster",
            200,
            JSON,
            "{\"node\":\"m2\",\"role\":\"STANDBY\",\"lastSequence\":5}");
    assertThat(replog("status")).isZero();
    assertThat(out.toString())
        .containsPattern("m1 +STANDBY +HEALTHY +2 +7 ")
        .containsPattern("m2 +STANDBY +HEALTHY +5 +4 ");
  }

  @Test
  void statusOfAStandbyNamesTheActiveMaster() {
    node.answers(
            200,
            JSON,
            """
            {"clusterId":"c1","node":"master-1","role":"STANDBY","mode":"READ_ONLY",
             "modeReason":"NOT_ACTIVE","epoch":1,"lastSequence":3,"committedSequence":3,
             "active":{"node":"master-0","url":"http://m0:8080"},"masters":[
             {"node":"master-0","url":"http://m0:8080","status":"HEALTHY"}]}\
            """)
        .answers(
            200,
            JSON,
            "{\"node\":\"master-0\",\"role\":\"MASTER\",\"epoch\":1,\"lastSequence\":3}");
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines())
        .hasSize(6)
        .startsWith("cluster c1", "master-1 stands by, master-0 leads  committed 3")
        .contains("master-0  MASTER   HEALTHY     3    -      1  -      http://m0:8080");
  }

  @Test
  void statusAsksAnActiveMasterThatTheStandbyDoesNotListOnce() {
    node.answers(200, JSON, "{\"node\":\"m1\",\"role\":\"STANDBY\",\"active\":{\"node\":\"m0\"}}");
    node.answers(
        200,
        JSON,
        """
        {"node":"m0","role":"MASTER","masters":[{"node":"m1","url":"http://m1:8080"}]}\
        """);
    assertThat(replog("status")).isZero();
    assertThat(out.toString())
        .contains("m0 leads")
        .containsPattern("m1 +STANDBY .* http://m1:8080");
    assertThat(node.requests()).hasSize(2);
    assertThat(node.requests().getLast().line()).isEqualTo("GET /nodes/m0/cluster");
  }

  @Test
  void statusShowsAStandbyThatNoSecondaryHears() {
    node.answers(
            200,
            JSON,
            """
            {"node":"master-0","role":"MASTER","masters":[
             {"node":"master-1","url":"http://m1:8080","status":"UNHEALTHY"}]}\
            """)
        .answers(200, JSON, "{\"node\":\"master-1\",\"role\":\"STANDBY\",\"lastSequence\":3}");
    assertThat(replog("status")).isZero();
    assertThat(out.toString()).containsPattern("master-1 +STANDBY +UNHEALTHY +3 ");
  }

  @Test
  void statusSaysWhyNoMasterLeads() {
    node.answers(
        200,
        JSON,
        """
        {"node":"master-1","role":"STANDBY","mode":"READ_ONLY","modeReason":"NOT_ACTIVE",
         "modeDetail":"no majority answers"}\
        """);
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines())
        .endsWith("master-1 accepts no appends: no majority answers.");
  }

  @Test
  void statusFitsIntoATerminal() {
    node.answers(
        200,
        JSON,
        """
        {"clusterId":"0d4badf6-1834-b5a8-fa6b-c9f8ce34531a","node":"master-0","role":"MASTER",
         "mode":"READ_WRITE","epoch":1,"lastSequence":12345,"committedSequence":12345,
         "active":{"node":"master-0","url":"http://127.0.0.1:8080"},
         "quorum":{"copies":3,"majority":2,"available":3},
         "nodes":[{"node":"secondary-0","role":"SECONDARY","url":"http://127.0.0.1:8081",
          "status":"HEALTHY","voting":true,"state":"STREAMING","lastSequence":12345,"lag":0}]}\
        """);
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines())
        .hasSize(6)
        .allSatisfy(line -> assertThat(line).hasSizeLessThanOrEqualTo(80));
  }

  @Test
  void statusAsksTheFirstNodeThatAnswers() {
    StubNode stopped = new StubNode();
    stopped.close();
    node.answers(503, JSON, "{}").answers(200, JSON, "{\"node\":\"s\",\"role\":\"SECONDARY\"}");
    String urls = String.join(",", stopped.url().toString(), node.url().toString(), "http://x:1");
    int code =
        Commands.commandLine(new CommandsTest.Top(), (kind, options) -> 0)
            .setOut(new PrintWriter(out, true))
            .execute("status", "--url", urls);
    assertThat(code).isZero();
    assertThat(out.toString()).containsPattern("s +SECONDARY +HEALTHY.*" + node.url());
  }

  @Test
  void aSecondaryIsRemoved() {
    node.answers(202, JSON, "");
    node.answers(200, JSON, "{\"node\":\"m\",\"role\":\"MASTER\",\"active\":{\"node\":\"m\"}}");
    assertThat(replog("remove-secondary", "secondary-1")).isZero();
    assertThat(node.requests().getFirst().line()).isEqualTo("DELETE /secondaries/secondary-1");
    assertThat(out.toString()).startsWith("secondary-1 leaves.");
  }

  @Test
  void statusEndsWithTheEntriesAtRisk() {
    node.answers(
        200,
        JSON,
        """
        {"node":"master-0","role":"MASTER","atRisk":[
         {"without":["master-0"],"lost":[{"from":12,"to":13}],"answered":1,"readOnly":true},
         {"without":["secondary-0"],"lost":[{"from":9,"to":9}],"answered":1,"readOnly":true},
         {"without":["secondary-1"],"lost":[],"answered":0,"readOnly":false},
         {"without":["secondary-2"],"lost":[],"answered":0,"readOnly":false}]}\
        """);
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines().skip(5))
        .containsExactly(
            "If master-0 were lost now, entries 12 and 13 would be lost (1 of them acknowledged),"
                + " and appends would stop.",
            "If secondary-0 were lost now, entry 9 would be lost (acknowledged), and appends would"
                + " stop.",
            "If secondary-1 or secondary-2 were lost now, no entry would be lost, and appends with"
                + " w=majority would go on.");
  }

  @ParameterizedTest
  @CsvSource({"false, any one node", "true, any one of the other nodes"})
  void statusOrdersManyNodesByNumberAndDoesNotListTheHarmless(boolean needsMaster, String any) {
    String risk = "{\"without\":[\"%s\"],\"lost\":[],\"answered\":0,\"readOnly\":%b}";
    List<String> ids = IntStream.range(0, 12).mapToObj(i -> "s-" + i).toList();
    List<String> asText = ids.stream().sorted().toList();
    node.answers(
        200,
        JSON,
        "{\"node\":\"m\",\"role\":\"MASTER\",\"nodes\":%s,\"atRisk\":[%s,%s]}"
            .formatted(
                asText.stream().map(id -> "{\"node\":\"" + id + "\"}").toList(),
                risk.formatted("m", needsMaster),
                String.join(",", asText.stream().map(id -> risk.formatted(id, false)).toList())));
    assertThat(replog("status")).isZero();
    List<String> lines = out.toString().lines().toList();
    assertThat(lines.subList(4, 16)).map(row -> row.split(" ", -1)[0]).isEqualTo(ids);
    assertThat(lines).hasSize(needsMaster ? 19 : 18);
    assertThat(lines.getLast()).startsWith("If " + any + " were lost now, no entry would be lost");
  }

  @Test
  void atRiskAcceptsSeveralNodes() {
    node.answers(
        200,
        JSON,
        """
        {"without":["master-0","s 1"],"lost":[{"from":7,"to":9}],"answered":0,"readOnly":false}\
        """);
    assertThat(replog("at-risk", "master-0", "s 1")).isZero();
    assertThat(out.toString().strip())
        .isEqualTo(
            "If master-0 and s 1 were lost now, entries 7 to 9 would be lost (none of them"
                + " acknowledged), but appends with w=majority would go on.");
    assertThat(node.requests().getFirst().line())
        .isEqualTo("GET /cluster/at-risk?without=master-0%2Cs+1");
  }

  @Test
  void catchingUpSecondaryHasProgressBar() {
    node.answers(
        200,
        JSON,
        """
        {"node":"master-0","role":"MASTER","lastSequence":8000,
         "nodes":[{"node":"secondary-0","state":"CATCHING_UP","lastSequence":2000},
          {"node":"secondary-1","state":"STREAMING","lastSequence":8000}]}\
        """);
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines().toList().getLast())
        .isEqualTo("secondary-0 is catching up  [#####---------------]  25 %  2000 of 8000");
  }

  @Test
  void leavingSecondaryIsExplained() {
    node.answers(
        200,
        JSON,
        """
        {"node":"master-0","role":"MASTER","lastSequence":8,
         "nodes":[{"node":"secondary-0","state":"LEAVING","lastSequence":8}]}\
        """);
    assertThat(replog("status")).isZero();
    assertThat(out.toString().lines().toList().getLast())
        .isEqualTo("secondary-0 leaves once a majority of the other nodes has caught up");
  }

  @Test
  void statusShowsTheUrlOfTheNodeThatHasAnsweredAfterAFailover() {
    try (StubNode failing = new StubNode()) {
      failing.answers(200, JSON, "{\"status\":\"UP\"}");
      node.answers(200, JSON, "{\"node\":\"s\",\"role\":\"SECONDARY\"}");
      Commands.commandLine(new CommandsTest.Top(), (kind, options) -> 0)
          .setOut(new PrintWriter(out, true))
          .execute("status", "--url", failing.url() + "," + node.url());
    }
    assertThat(out.toString()).containsPattern("s +SECONDARY +HEALTHY.*" + node.url());
  }
}
