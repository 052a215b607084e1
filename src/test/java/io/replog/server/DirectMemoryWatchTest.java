package io.replog.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class DirectMemoryWatchTest {
  private final List<Throwable> errors = new ArrayList<>();
  private long freeBytes;

  private final DirectMemoryWatch watch =
      new DirectMemoryWatch(256 << 20, () -> (256 << 20) - freeBytes, errors::add);

  @Test
  void onlyALastingShortageStopsTheNode() {
    pass(9, 0);
    pass(1, 8 << 20);
    pass(9, 1 << 20);
    assertThat(errors).isEmpty();

    pass(1, 1 << 20);
    assertThat(errors).singleElement().isInstanceOf(OutOfMemoryError.class);
  }

  private void pass(int seconds, long free) {
    freeBytes = free;
    for (int i = 0; i < seconds; i++) {
      watch.check();
    }
  }
}
