package io.replog.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.replog.storage.disk.DirectoryInUseException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DirectoryHandoverTest {
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final URI OLD = URI.create("http://127.0.0.1:1");
  private static final URI NEW = URI.create("http://127.0.0.1:2");

  @TempDir private Path data;

  @Test
  void theOldProcessWaitsForTheRequestAndTheNewOneForTheDirectory() throws Exception {
    var stopping = new DirectoryHandover(data, LONG, OLD);
    var starting = new DirectoryHandover(data, LONG, NEW);
    var old =
        CompletableFuture.supplyAsync(
            () -> {
              stopping.awaitRequest();
              return stopping.answerRequest();
            });
    String opened =
        starting.open(
            () -> {
              if (old.isDone()) {
                return "opened";
              }
              throw new DirectoryInUseException("data", "process 1");
            });
    assertThat(opened).isEqualTo("opened");
    assertThat(old.get(0, TimeUnit.SECONDS).getPort()).isEqualTo(NEW.getPort());
    assertThat(starting.predecessor().getPort()).isEqualTo(OLD.getPort());
    assertThat(data).isEmptyDirectory();
  }

  @Test
  void aRequestWithoutAnotherAddressNamesNoSuccessor() throws Exception {
    for (String text :
        List.of("", "not a URL", "http://127.0.0.1", "http://127.0.0.1:99999", OLD.toString())) {
      Files.writeString(data.resolve("handover"), text);
      assertThat(new DirectoryHandover(data, LONG, OLD).answerRequest()).as(text).isNull();
    }
  }

  @Test
  void neitherProcessWaitsLongerThanTheLimit() {
    DirectoryHandover handover = new DirectoryHandover(data, Duration.ofMillis(100), NEW);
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
                new DirectoryHandover(data, Duration.ZERO, NEW)
                    .open(
                        () -> {
                          throw new DirectoryInUseException("data", "process 1");
                        }));
    assertThat(data).isEmptyDirectory();
  }
}
