package io.replog.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.replog.cli.terminal.SettingFlags;
import io.replog.config.Setting.Doc;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** One declaration gives a setting its flag, help, variable, default, bounds and value. */
class SettingGroupTest {
  record Example(
      String derived,
      @Setting(name = "nap-time", byDefault = "2s", min = "1s", max = "3d", flag = "--nap TIME")
          @Doc("The `nap`, 100% of it.")
          Duration nap,
      @Setting(name = "snore", byDefault = "true", flag = "--snore") @Doc("Snore.")
          boolean snores) {}

  private final SettingFlags flags = new SettingFlags();

  private CommandLine command() {
    CommandSpec command = CommandSpec.create();
    flags.addTo(command, SettingGroup.properties(Example.class));
    return new CommandLine(command);
  }

  private Example read(Map<String, String> environment, String... arguments) {
    command().parseArgs(arguments);
    return new Settings(NodeKind.MASTER, flags.given(), Map.of(), environment, () -> "host")
        .group(Example.class, "given");
  }

  @Test
  void theFlagOverridesTheVariableOverridesTheDefault() {
    Map<String, String> environment = Map.of("REPLOG_NAP_TIME", "1m", "REPLOG_SNORE", "false");

    assertThat(read(Map.of())).isEqualTo(new Example("given", Duration.ofSeconds(2), true));
    assertThat(read(environment)).isEqualTo(new Example("given", Duration.ofMinutes(1), false));
    assertThat(read(environment, "--nap", "3d", "--snore"))
        .isEqualTo(new Example("given", Duration.ofDays(3), true));
    assertThat(read(Map.of(), "--snore=false").snores()).isFalse();
  }

  @Test
  void theErrorNamesTheFlagAndTheBounds() {
    assertThatThrownBy(() -> read(Map.of(), "--nap", "4d"))
        .isInstanceOf(InvalidSettingException.class)
        .hasMessageStartingWith("--nap is '4d'")
        .hasMessageEndingWith("from 1s to 3d");
  }

  @Test
  void theHelpShowsTheDescriptionAndTheDefault() {
    assertThat(command().getUsageMessage())
        .containsIgnoringWhitespaces(
            "--nap=TIME The nap, 100% of it. Default: 2s. Variable: REPLOG_NAP_TIME.");
  }

  @Test
  void namedStreamsGetAThirdOfTheHeapUnlessTheirMemoryIsSet() {
    var set =
        new Settings(
            NodeKind.SECONDARY,
            Map.of(),
            Map.of(),
            Map.of("REPLOG_STREAMS_MEMORY", "1TiB"),
            () -> "host");
    var defaults = Settings.defaults(NodeSettings.Streams.class);

    assertThat(set.node().streams().memoryBytes()).isEqualTo(1L << 40);
    assertThat(defaults)
        .isEqualTo(
            new NodeSettings.Streams(
                true, null, NodeSettings.Retention.NEVER, Duration.ofSeconds(20)));
    assertThat(defaults.memoryBytes()).isEqualTo(Runtime.getRuntime().maxMemory() / 3);
  }
}
