package io.replog.cli.terminal;

import io.replog.config.SettingType;
import io.replog.config.Spelling;
import java.time.Duration;
import java.time.Instant;

/** Reads the value of {@code --since}. */
public final class SinceOption {
  /** The end of the option's description. */
  public static final String SPELLING =
      "an age such as 10m, 2h or 7d, "
          + Spelling.TIME
          + ". An age counts back from this machine's clock.";

  private static final SettingType<Duration> AGE =
      SettingType.duration(Duration.ZERO, Duration.ofDays(36_500));

  private SinceOption() {}

  public static Instant parse(String text, ReplogCommand command) {
    boolean isNumber = Spelling.number(text).isPresent();
    return Spelling.time(text)
        .filter(_ -> !text.matches("[1-9]\\d{0,6}")) // an age that lacks its unit
        .or(() -> AGE.read(text).filter(_ -> !isNumber).map(Instant.now()::minus))
        .orElseThrow(
            () ->
                command.usageError(
                    "--since is '" + text + "'; it must be an age such as 10m, " + Spelling.TIME));
  }
}
