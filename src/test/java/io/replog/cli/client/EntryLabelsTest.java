package io.replog.cli.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.LogRecord;
import org.junit.jupiter.api.Test;

class EntryLabelsTest {
  private final EntryLabels labels = new EntryLabels();

  @Test
  void labelsEveryEntryOfAStreamsFrameButNoMessageThatLooksLikeOne() {
    assertThat(text(1, null, "\u001estream delete a\n")).isEqualTo("\u001estream delete a\n");
    assertThat(text(2, "", "\u001estream delete a entries=2\n"))
        .isEqualTo("[stream] delete a entries=2\n");
    assertThat(text(3, null, "\u001estream delete b\n")).isEqualTo("[stream] delete b\n");
    assertThat(text(4, null, "\u001estream delete c\n")).isEqualTo("\u001estream delete c\n");
  }

  private String text(long sequence, String key, String message) {
    return labels.textOf(new LogRecord(sequence, 1, 0, message, key, null, null, ""));
  }
}
