package io.replog.config;

import io.replog.core.WriteConcern;
import java.lang.reflect.RecordComponent;
import java.net.URI;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Lists the settings that a record declares with {@link Setting}, and creates the record. */
final class SettingGroup {
  private static final Map<Class<?>, Map<String, Property<?>>> BY_COMPONENT =
      new ConcurrentHashMap<>();

  private SettingGroup() {}

  static List<Property<?>> properties(Class<?> group) {
    return List.copyOf(byComponent(group).values());
  }

  /**
   * Returns the group with the values of its settings.
   *
   * @param derived the values of the components that declare no setting, in their order
   * @throws InvalidSettingException at the first invalid value
   */
  static <R extends Record> R read(Class<R> group, Settings settings, @Nullable Object... derived) {
    Iterator<@Nullable Object> others = Arrays.asList(derived).iterator();
    RecordComponent[] components = group.getRecordComponents();
    Class<?>[] types = new Class<?>[components.length];
    @Nullable Object[] values = new Object[components.length];
    for (int i = 0; i < components.length; i++) {
      Property<?> property = byComponent(group).get(components[i].getName());
      types[i] = components[i].getType();
      values[i] = property == null ? others.next() : settings.find(property).orElse(null);
    }
    try {
      return group.getDeclaredConstructor(types).newInstance(values);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot create " + group, e);
    }
  }

  private static Map<String, Property<?>> byComponent(Class<?> group) {
    return BY_COMPONENT.computeIfAbsent(group, SettingGroup::declared);
  }

  private static Map<String, Property<?>> declared(Class<?> group) {
    Map<String, Property<?>> properties = new LinkedHashMap<>();
    SettingTable table = new SettingTable();
    for (RecordComponent component : group.getRecordComponents()) {
      Setting setting = component.getAnnotation(Setting.class);
      if (setting != null) {
        String byDefault = setting.byDefault().isEmpty() ? null : setting.byDefault();
        var row = table.setting(setting.name(), type(setting, component.getType()), byDefault);
        properties.put(
            component.getName(),
            (setting.flag().isEmpty() ? row : row.flag(setting.flag()))
                .describedAs(component.getAnnotation(Setting.Doc.class).value()));
      }
    }
    return properties;
  }

  private static SettingType<?> type(Setting setting, Class<?> type) {
    return switch (setting.form()) {
      case OBJECT_NAME -> SettingType.objectName();
      case URL_WITH_PATH -> SettingType.urlWithPath();
      case DURATION_OR_NEVER -> SettingType.durationOrNever(setting.min(), setting.max());
      case OF_TYPE -> type(type, setting.min(), setting.max());
    };
  }

  private static SettingType<?> type(Class<?> type, String min, String max) {
    if (type == boolean.class) {
      return SettingType.bool();
    } else if (type == int.class || type == Integer.class) {
      return SettingType.number(Integer.parseInt(min), Integer.parseInt(max));
    } else if (type == long.class || type == Long.class) {
      return SettingType.size(min, max);
    } else if (type == Duration.class) {
      return SettingType.duration(min, max);
    } else if (type == URI.class) {
      return SettingType.url();
    } else if (type == WriteConcern.class) {
      return SettingType.writeConcern();
    } else if (type.isEnum()) {
      return SettingType.oneOf(List.of(type.getEnumConstants()));
    }
    throw new IllegalArgumentException("a setting cannot have the type " + type);
  }
}
