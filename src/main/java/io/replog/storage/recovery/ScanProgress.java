package io.replog.storage.recovery;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs a line for each GiB that a start reads, because the node's port is closed meanwhile. */
final class ScanProgress {
  private static final Logger LOG = LoggerFactory.getLogger(ScanProgress.class);
  private static final long BYTES_PER_LINE = 1 << 30;

  private final String activity;
  private final long durableSequence;
  private long bytesSinceLine;

  ScanProgress(String activity, long durableSequence) {
    this.activity = activity;
    this.durableSequence = durableSequence;
  }

  void beforeSegment(long first, long bytes) {
    if (bytesSinceLine >= BYTES_PER_LINE) {
      bytesSinceLine = 0;
      LOG.info("{} the log sequence={} durableSequence={}", activity, first, durableSequence);
    }
    bytesSinceLine += bytes;
  }
}
