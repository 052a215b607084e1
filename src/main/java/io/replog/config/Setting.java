package io.replog.config;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Declares a component of a record as a setting. The record is the setting's group, which reaches
 * the node unchanged. {@link SettingGroup} reads the declaration.
 *
 * <p>The component's type is the setting's type: {@code boolean}, {@code int}, {@code long} (a size
 * in bytes), {@code Duration}, {@code URI}, {@code WriteConcern} or an enum. A setting without a
 * default is null if it is not set. Defaults and bounds are spelled as a user would write them.
 */
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.RECORD_COMPONENT)
@interface Setting {
  /** The name without {@code replog.}. */
  String name();

  String byDefault() default "";

  /** The bounds of a number, size or duration. */
  String min() default "";

  String max() default "";

  /** The flag of {@code replog master} and {@code replog secondary}, as in {@code --port PORT}. */
  String flag() default "";

  Form form() default Form.OF_TYPE;

  /** The allowed values, where the component's type does not tell them. */
  enum Form {
    OF_TYPE,
    OBJECT_NAME,
    URL_WITH_PATH,
    DURATION_OR_NEVER
  }

  /** Describes a setting to users, in Markdown, for the manual and for {@code --help}. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.RECORD_COMPONENT)
  @interface Doc {
    String value();
  }
}
