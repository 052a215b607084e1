package io.replog.config;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Creates settings and lists them in the order of the documentation's table. */
final class SettingTable {
  private final List<Property<?>> rows = new ArrayList<>();

  /** Returns all settings that were created so far. */
  List<Property<?>> rows() {
    return List.copyOf(rows);
  }

  /** Begins a setting without a default, or whose default depends on other settings. */
  <T> Row<T> setting(String name, SettingType<T> type) {
    return new Row<>(name, type, null);
  }

  /** Begins a setting. {@code defaultText} is the default as a user would write it. */
  <T> Row<T> setting(String name, SettingType<T> type, @Nullable String defaultText) {
    return new Row<>(name, type, defaultText);
  }

  /** A setting that has no description yet. */
  final class Row<T> {
    private final String name;
    private final SettingType<T> type;
    private final @Nullable String defaultText;
    private final List<Property.Variable<T>> otherVariables = new ArrayList<>();
    private @Nullable Flag flag;

    private Row(String name, SettingType<T> type, @Nullable String defaultText) {
      this.name = name;
      this.type = type;
      this.defaultText = defaultText;
    }

    /** Adds a flag to both kinds of node. {@code usage} is as in {@code --port PORT}. */
    Row<T> flag(String usage) {
      return flag(usage, Flag.Scope.NODES);
    }

    Row<T> flag(String usage, Flag.Scope scope) {
      String[] words = usage.split(" ", 2);
      flag = new Flag(words[0], words.length == 1 ? null : words[1], scope);
      return this;
    }

    /** Adds an environment variable. See {@link Property.Variable}. */
    Row<T> variable(String variable, SettingType<T> form, @Nullable NodeKind only) {
      otherVariables.add(new Property.Variable<>(variable, form, only));
      return this;
    }

    /** Adds the setting to the table. {@code description} is for users, in Markdown. */
    Property<T> describedAs(String description) {
      Property<T> property =
          new Property<>(
              "replog." + name, flag, List.copyOf(otherVariables), type, defaultText, description);
      rows.add(property);
      return property;
    }
  }
}
