package io.replog.http.feed;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.archive.Archive;
import io.replog.archive.ArchiveNote;
import io.replog.archive.ArchivedCluster;
import io.replog.archive.MemoryStore;
import io.replog.core.LogStart;
import io.replog.core.NodeState;
import io.replog.http.harness.Api;
import io.replog.http.harness.FakeNode;
import io.replog.storage.SimDisk;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The feed over the packs of the archive. */
@Timeout(60)
class ArchivedFeedTest {
  @AutoClose private final Api api = Api.start();
  private final ScriptedFeed feed = new ScriptedFeed(api);

  @Test
  void aGapGets503UntilAnOperatorAcceptsItAndThen410() {
    MemoryStore store = new MemoryStore();
    var options = new Archive.Options("memory", store, Duration.ofNanos(1), 65_536, Runnable::run);
    var state = NodeState.formatted("master-0", FakeNode.CLUSTER).withCluster(FakeNode.CLUSTER);
    var log = api.node.log();
    var archiver =
        new Archive(options, log, () -> state)
            .lead(1, new ArchiveNote(new SimDisk("note")), api.node.kept().directory());
    for (int i = 1; i <= 5; i++) {
      feed.commit("s=[%d,\"%s\"]".formatted(i, "x".repeat(70_000)));
    }
    IntStream.range(0, 40).forEach(i -> archiver.tick(6, i, 0));
    log.restartAt(new LogStart(log.lastSequence() + 1, log.lastHash(), 1, 1));
    assertThat(store.objects.keySet().removeIf(key -> key.matches(".*/(pack|tail)/0+4-.*")))
        .isTrue();
    api.node.requireArchive(new Archive(options, log, () -> state));
    assertThat(api.get("/v1/feed").problem()).isEqualTo("archive-unavailable");
    var era = new ArchivedCluster(store, null).era(null);
    era.gaps().forEach(era.log()::accept);

    ScriptedFeed.Page before = feed.page("");
    assertThat(before.changes()).containsExactly("s=1", "s=2");
    assertThat(before.isUpToDate()).isFalse();
    Map<String, Object> gone = api.get("/v1/feed?after=" + before.cursor()).json();
    assertThat(gone).containsEntry("status", 410).doesNotContainKey("resumeCursor");
    assertThat(feed.all("", "after=" + gone.get("skipCursor"))).containsExactly("s=4", "s=5");
  }
}
