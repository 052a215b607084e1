package io.replog.http.follow;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Cursor;
import io.replog.core.Hash;
import io.replog.core.LogStart;
import io.replog.core.ReadConcern;
import io.replog.http.harness.FakeNode;
import io.replog.storage.log.Mark;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Live tails of messages share one reader, also among the entries of streams. */
class SharedMessagesTest {
  @AutoClose private FakeNode node;
  private SteppedTails tails;

  @BeforeEach
  void start(@TempDir Path directory) {
    node = new FakeNode(directory);
    tails = new SteppedTails(node, ReadConcern.LOCAL);
    node.append("a");
  }

  @Test
  void noFollowerReadsTheDiskForANewMessage() throws IOException {
    node.appendToStream("s");
    var all = List.of(open(), open(), open());
    node.appendToStream("x".repeat(300_000));
    node.append("b");
    node.appendToStream("s", "s");
    node.append("c");
    tails.update();

    long before = node.reads.bytes();
    for (SteppedTails.Tail tail : all) {
      assertThat(tail.drain().sequences()).containsExactly(1L, 4L, 7L);
      assertThat(tail.isShared()).isTrue();
    }
    assertThat(node.reads.bytes()).isEqualTo(before);
  }

  @Test
  void aMessageThatReplacesASkippedEntryReachesASharedFollower() throws IOException {
    node.appendToStream("s", "s");
    var late = open();
    node.cutAfter(1);
    node.append("b");
    node.appendToStream("s");
    tails.update();
    var next = open();

    assertThat(late.drain().sequences()).containsExactly(1L, 2L);
    assertThat(next.sequences()).containsExactly(1L, 2L);
  }

  @Test
  void aHeartbeatMovesTheIdOnceTheLastMessageIsTrimmed() throws IOException {
    var tail = open();
    assertThat(tail.heartbeat()).doesNotContain("id:");
    while (node.log().view().sealed().isEmpty()) {
      node.appendToStream("x".repeat(1_000_000));
      tails.update();
    }
    long last = node.log().lastSequence();
    Hash hash = node.log().lastHash();
    node.log().durableMark().write(new Mark(LogStart.ORIGIN, last, hash, last, hash));
    assertThat(node.log().trimBefore(last)).isGreaterThan(2);
    tails.update();

    assertThat(tail.drain().isShared()).isTrue();
    assertThat(tail.heartbeat()).endsWith("id: " + Cursor.of(last, hash) + "\n\n");
  }

  private SteppedTails.Tail open() throws IOException {
    return tails.open(Long.MAX_VALUE, false).drain();
  }
}
