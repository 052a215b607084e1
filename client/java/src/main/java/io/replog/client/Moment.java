package io.replog.client;

import java.time.Duration;

/**
 * A time on both clocks, for the age of a key. The monotonic clock stands still while the machine
 * sleeps, and the wall clock can be set back.
 */
record Moment(long nanos, long wallMillis) {
  static Moment now() {
    return new Moment(System.nanoTime(), System.currentTimeMillis());
  }

  boolean isOlderThan(Duration age) {
    Moment now = now();
    return Duration.ofNanos(now.nanos - nanos).compareTo(age) >= 0
        || Duration.ofMillis(now.wallMillis - wallMillis).compareTo(age) >= 0;
  }
}
