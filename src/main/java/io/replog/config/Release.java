package io.replog.config;

/** The release of this program. */
public final class Release {
  private Release() {}

  /** The version from the jar's manifest. Classes that do not come from a jar have none. */
  public static String version() {
    String version = Release.class.getPackage().getImplementationVersion();
    return version == null ? "(not packaged)" : version;
  }
}
