package io.replog.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.replog.storage.disk.DirectoryInUseException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryHandoverTest {
  private static final Duration LONG = Duration.ofMinutes(1);

  @TempDir private Path data;

  @Test
  void theOldProcessWaitsForTheRequestAndTheNewOneForTheDirectory() throws Exception {
    CompletableFuture<Void> old =
        CompletableFuture.runAsync(new DirectoryHandover(data, LONG)::awaitRequest);
    String opened =
        new DirectoryHandover(data, LONG)
            .open(
                () -> {
                  if (old.isDone()) {
                    return "opened";
                  }
                  throw new DirectoryInUseException("data", "process 1");
                });
    assertThat(opened).isEqualTo("opened");
    old.get(0, TimeUnit.SECONDS);
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void neitherProcessWaitsLongerThanTheLimit() {
    DirectoryHandover handover = new DirectoryHandover(data, Duration.ofMillis(100));
    handover.awaitRequest();
    assertThatExceptionOfType(DirectoryInUseException.class)
        .isThrownBy(
            () ->
                handover.open(
                    () -> {
                      throw new DirectoryInUseException("data", "process 1");
                    }));
  }

  @Test
  void withoutALimitTheDirectoryStaysUnchanged() {
    assertThatExceptionOfType(DirectoryInUseException.class)
        .isThrownBy(
            () ->
                new DirectoryHandover(data, Duration.ZERO)
                    .open(
                        () -> {
                          throw new DirectoryInUseException("data", "process 1");
                        }));
    assertThat(data).isEmptyDirectory();
  }
}
