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

  /** Returns the higher of both clocks' ages. */
  Duration age() {
    Duration monotonic = Duration.ofNanos(System.nanoTime() - nanos);
    Duration wall = Duration.ofMillis(System.currentTimeMillis() - wallMillis);
    return monotonic.compareTo(wall) >= 0 ? monotonic : wall;
  }

  boolean isOlderThan(Duration age) {
    return age().compareTo(age) >= 0;
  }
}
