package io.replog.tooling;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.OutputStream;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the repository's own rows of {@code .ci/changes.txt}, and the folders of its tests. */
@Tag("slow")
class ChangedPartsTest {
  @Test
  void everyFileHasARow() throws Exception {
    assertThat(partsAfter(TidyTest.files(_ -> true))).contains("lint", "verify");
  }

  @ParameterizedTest
  @CsvSource({
    "src/main/java/io/replog/node/kept/New.java,"
        + " compaction retention storage seeds swarm mutations upgrades",
    "helm/replog/values.yaml, chart chart-values k8s-basic k8s-production k8s-pods k8s-machines"
        + " k8s-disks k8s-recovery k8s-commands k8s-commands-production k8s-platforms k8s-scaling",
    "client/java/src/main/java/io/replog/client/New.java, clients streams commands manual",
    "client/java/src/main/java/io/replog/tls/New.java, security membership",
    "docs/use/streams.md, manual streams",
    "docs/operate/kubernetes.md, manual streams k8s-platforms",
    "src/main/resources/pages/nodes.js, monitoring http",
    "docs/use/java.md, manual streams clients",
    "helm/replog/README.md, chart manual streams",
    "src/test/java/io/replog/sim/storage/NewTest.java, storage",
    "src/test/java/io/replog/sim/storage/NewRun.java, storage simulator seeds swarm mutations",
    "src/test/java/io/replog/repair/NewTest.java, storage"
  })
  void aFileChoosesItsParts(String file, String parts) throws Exception {
    assertThat(partsAfter(List.of(Path.of(file))))
        .containsExactlyInAnyOrder(("lint verify " + parts).split(" "));
  }

  @Test
  void noFolderOfTestsHasMoreThan45Files() throws Exception {
    Map<Path, Long> files =
        TidyTest.files(file -> file.startsWith("src/test")).stream()
            .collect(Collectors.groupingBy(Path::getParent, Collectors.counting()));
    assertThat(files)
        .allSatisfy((folder, count) -> assertThat(count).as("%s", folder).isLessThan(46));
  }

  private static List<String> partsAfter(List<Path> files) throws Exception {
    Process parts = new ProcessBuilder(".ci/parts", "changed").redirectErrorStream(true).start();
    try (OutputStream in = parts.getOutputStream()) {
      for (Path file : files) {
        in.write((file + "\0").getBytes(UTF_8));
      }
    }
    String output = new String(parts.getInputStream().readAllBytes(), UTF_8);
    assertThat(parts.waitFor()).as(output).isZero();
    return List.of(output.strip().split(" "));
  }
}
