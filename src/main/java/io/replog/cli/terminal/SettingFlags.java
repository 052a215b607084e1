package io.replog.cli.terminal;

import static java.util.Objects.requireNonNull;

import io.replog.config.Flag;
import io.replog.config.Property;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** The options of a command that set settings. They come from the settings' declarations. */
public final class SettingFlags {
  private final Map<Property<?>, OptionSpec> options = new HashMap<>();

  /** Adds the flags of these settings to a command. */
  public void addTo(CommandSpec command, List<Property<?>> settings) {
    for (Property<?> setting : settings) {
      Flag flag = requireNonNull(setting.flag());
      String label = flag.label();
      OptionSpec.Builder option =
          OptionSpec.builder(flag.name()).hidden(flag.scope() == Flag.Scope.NODES_HIDDEN);
      if (label == null) {
        option.type(Boolean.class);
      } else {
        option.type(String.class).paramLabel(label);
      }
      if (flag.scope() == Flag.Scope.CLUSTER) {
        option.order(-2); // before the command's own options, whose order is -1
      }
      OptionSpec built = option.description(help(setting)).build();
      options.put(setting, built);
      command.addOption(built);
    }
  }

  /** Returns the unvalidated value of each flag, null if the flag was not given. */
  public Map<Property<?>, @Nullable String> given() {
    Map<Property<?>, @Nullable String> given = new HashMap<>();
    options.forEach(
        (setting, option) -> {
          Object value = option.getValue();
          given.put(setting, value == null ? null : value.toString());
        });
    return given;
  }

  private static String help(Property<?> setting) {
    String byDefault = setting.defaultText();
    boolean showsDefault = byDefault != null && !byDefault.equals("false");
    return (setting.description()
            + (showsDefault ? " Default: " + byDefault + "." : "")
            + " Variable: "
            + setting.variables().getFirst()
            + ".")
        .replace("`", "")
        .replace("%", "%%");
  }
}
