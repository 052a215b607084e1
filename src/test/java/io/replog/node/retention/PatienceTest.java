package io.replog.node.retention;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.core.Hash;
import java.util.Arrays;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** The master appends ten entries in each heartbeat. */
class PatienceTest {
  private static final int LIMIT = 20;
  private static final int LOW_LIMIT = 4;

  private final Patience patience = new Patience();
  private UUID store = new UUID(1, 1);
  private long last;
  private long copied;
  private boolean isFollowing = true;
  private boolean isDiskLow;
  private boolean isVacant;
  private boolean lacksFiles;
  private long missingFiles;
  private int catalog;

  @Test
  void aSecondaryThatIsAlwaysOneHeartbeatLateKeepsUpEvenWithALowDisk() {
    isDiskLow = true;
    assertThat(beatsUntilLeftBehind(this::keepUp)).isEqualTo(-1);
  }

  @Test
  void aSilentSecondaryIsLeftBehindAfterTheLimitAlthoughItLacksNothing() {
    isFollowing = false;
    assertThat(beatsUntilLeftBehind(() -> last = 0)).isEqualTo(LIMIT + 1);
    assertThat(patience.holdsLog()).isFalse();

    isFollowing = true;
    beat(() -> last = 0);
    assertThat(patience.isLeftBehind()).isFalse();
  }

  @Test
  void aNewLinkIsNoProgress() {
    beat(this::keepUp);
    assertThat(beatsUntilLeftBehind(() -> isFollowing = !isFollowing)).isEqualTo(LIMIT + 1);
  }

  @Test
  void aSlowSecondaryIsLeftBehindOnlyWhileADiskIsLow() {
    assertThat(beatsUntilLeftBehind(() -> copied++)).isEqualTo(-1);
    isDiskLow = true;
    assertThat(beatsUntilLeftBehind(() -> copied++)).isBetween(1, LOW_LIMIT + 1);
    isDiskLow = false;
    beat(() -> copied++);
    assertThat(patience.isLeftBehind()).isFalse();
  }

  @Test
  void aSecondaryStaysBehindWhenThatHasFreedTheLowDisk() {
    isFollowing = false;
    isDiskLow = true;
    assertThat(beatsUntilLeftBehind(() -> {})).isEqualTo(LOW_LIMIT + 1);
    isDiskLow = false;
    beat(() -> {});
    assertThat(patience.holdsLog()).isFalse();
    assertThat(patience.isLeftBehind()).isTrue();
  }

  @Test
  void aReturningSecondaryHoldsTheLogAtOnceAndTheStepsOnceItHasTheFiles() {
    beat(this::keepUp);
    beat(this::keepUp);
    isFollowing = false;
    lacksFiles = true;
    assertThat(beatsUntilLeftBehind(() -> {})).isPositive();

    store = new UUID(2, 2);
    copied = 1;
    beat(() -> missingFiles = 3);
    assertThat(patience.holdsLog()).isTrue();
    beat(() -> missingFiles = 2);
    assertThat(patience.isLeftBehind()).isTrue();
    beat(() -> missingFiles = 0);
    assertThat(patience.isLeftBehind()).isFalse();
  }

  @Test
  void aSecondaryThatFetchesNoOfferIsLeftBehindDespiteTheWithdrawals() {
    beat(this::keepUp);
    Runnable withdrawEveryTenth =
        () -> {
          keepUp();
          lacksFiles = last % 100 != 0;
        };
    assertThat(beatsUntilLeftBehind(withdrawEveryTenth)).isBetween(LIMIT, 2 * LIMIT);
    assertThat(patience.holdsLog()).isTrue();
  }

  @Test
  void aSecondaryThatFetchesEachOfferIsWaitedFor() {
    lacksFiles = true;
    Runnable stepEveryTenth =
        () -> {
          keepUp();
          catalog = (int) (last / 100);
        };
    assertThat(beatsUntilLeftBehind(stepEveryTenth)).isEqualTo(-1);
  }

  @Test
  void aSeatIsLongVacantAfterTheLimitAlthoughItsLearnerKeepsUp() {
    isVacant = true;
    for (int i = 0; i <= LIMIT; i++) {
      assertThat(patience.isLongVacant()).isFalse();
      beat(this::keepUp);
    }
    assertThat(patience.isLongVacant()).isTrue();
    assertThat(patience.isLeftBehind()).isFalse();
    beat(() -> isVacant = false);
    assertThat(patience.isLongVacant()).isFalse();
  }

  private void keepUp() {
    copied = last - 10;
  }

  /** Returns -1 if five times the limit passes without that. */
  private int beatsUntilLeftBehind(Runnable secondary) {
    for (int beats = 1; beats <= 5 * LIMIT; beats++) {
      beat(secondary);
      if (patience.isLeftBehind()) {
        return beats;
      }
    }
    return -1;
  }

  private void beat(Runnable secondary) {
    last += 10;
    secondary.run();
    var beat = new Patience.Beat(isDiskLow ? LOW_LIMIT : LIMIT, isDiskLow, last);
    byte[] name = new byte[Hash.BYTES];
    Arrays.fill(name, (byte) catalog);
    patience.onLog(beat, store, copied, isFollowing);
    patience.onSeat(beat, isVacant);
    patience.onFiles(beat, lacksFiles, missingFiles == 0 ? Hash.of(name) : null, missingFiles);
  }
}
