package io.replog.config;

import static java.util.Objects.requireNonNull;

import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and validates settings. The value of a {@link Property} comes from the first source that
 * has one:
 *
 * <ol>
 *   <li>the command line option
 *   <li>the system property
 *   <li>the {@code REPLOG_*} environment variable
 *   <li>the other environment variables of the property, in their order
 *   <li>the default
 * </ol>
 *
 * <p>An empty environment variable counts as not set. Only the value from the first source is
 * validated.
 */
public final class Settings {
  private static final Set<String> LAUNCHER_VARIABLES =
      Set.of("REPLOG_JAVA_HOME", "REPLOG_HEAP", "REPLOG_JAVA_OPTS", "REPLOG_COLLECT_CLASSES");

  /** Id of the master that may start a new log without Kubernetes. */
  public static final String FIRST_MASTER = "master-0";

  private static final Pattern NUMBERED = Pattern.compile(".*-(\\d{1,4})");

  private static final int MAX_QUOTED_LENGTH = 80;

  private static volatile boolean ignoresEnvironment;

  private final NodeKind kind;
  private final Map<Property<?>, @Nullable String> options;
  private final Map<String, String> systemProperties;
  private final Map<String, String> environment;
  private final Supplier<String> hostName;

  /**
   * The text of a value and its source.
   *
   * @param source the name of the option, system property or variable, for error messages
   */
  private record Found<T>(String source, String text, SettingType<T> form) {}

  /**
   * @param kind the kind of node; some variables apply to one kind only, such as {@code
   *     MASTER_PORT}
   * @param options the options of the command line; null for an option that was not given
   * @param hostName returns this machine's host name; called only if a default needs it
   */
  Settings(
      NodeKind kind,
      Map<Property<?>, @Nullable String> options,
      Map<String, String> systemProperties,
      Map<String, String> environment,
      Supplier<String> hostName) {
    this.kind = kind;
    this.options = new HashMap<>(options);
    this.systemProperties = Map.copyOf(systemProperties);
    this.environment = ServiceLinks.removeFrom(environment);
    this.hostName = hostName;
  }

  /**
   * The settings of a command in this process.
   *
   * @param options the options of the command line; null for an option that was not given
   */
  public static Settings of(NodeKind kind, Map<Property<?>, @Nullable String> options) {
    Map<String, String> properties = new LinkedHashMap<>();
    for (String name : System.getProperties().stringPropertyNames()) {
      properties.put(name, System.getProperty(name));
    }
    Map<String, String> environment = ignoresEnvironment ? Map.of() : System.getenv();
    return new Settings(kind, options, properties, environment, HostNames::ofThisMachine);
  }

  /** Lets this process take no further setting from its environment variables. */
  public static void ignoreEnvironment() {
    ignoresEnvironment = true;
  }

  /** Returns a group with the defaults of its settings. See {@link SettingGroup#read}. */
  public static <R extends Record> R defaults(Class<R> group, @Nullable Object... derived) {
    return new Settings(NodeKind.MASTER, Map.of(), Map.of(), Map.of(), HostNames::ofThisMachine)
        .group(group, derived);
  }

  /**
   * The URL of the node to which client commands connect.
   *
   * @param option the value of {@code --url}, or null
   */
  public static List<URI> urls(@Nullable String option) {
    return of(NodeKind.MASTER, option == null ? Map.of() : Map.of(Property.URL, option))
        .get(Property.URL);
  }

  /**
   * Returns the value of a property, or an empty optional if it is not set and has no default.
   *
   * @throws InvalidSettingException if the value is invalid
   */
  public <T> Optional<T> find(Property<T> property) {
    return found(property).map(Settings::read);
  }

  /** Returns the value of a property that has a default. */
  public <T> T get(Property<T> property) {
    return find(property).orElseThrow(() -> new IllegalStateException(property.name()));
  }

  /**
   * Returns the {@code REPLOG_*} variables and {@code replog.*} system properties that no property
   * reads. They are probably misspelled.
   */
  public List<String> unknown() {
    return Stream.concat(
            environment.keySet().stream()
                .filter(
                    name ->
                        !LAUNCHER_VARIABLES.contains(name)
                            && Property.isUnknown(name, Property::variables)),
            systemProperties.keySet().stream()
                .filter(name -> Property.isUnknown(name, Property::systemProperties)))
        .sorted()
        .toList();
  }

  /** Returns warnings about settings that have no effect on a node, or a dangerous one. */
  public List<String> warnings() {
    Stream<String> ofClients =
        Stream.of(AccessProperty.TOKEN, AccessProperty.TOKEN_FILE)
            .filter(token -> isSet(token) && !isSet(AccessProperty.TOKENS_FILE))
            .map(
                token ->
                    "%s is a setting of clients; this node requires no token until you set %s"
                        .formatted(source(token), AccessProperty.TOKENS_FILE.name()));
    Stream<String> ignored = unknown().stream().map("ignoring the unknown setting "::concat);
    return Stream.of(ignored, ofClients, shortProducerAge()).flatMap(some -> some).toList();
  }

  private Stream<String> shortProducerAge() {
    Duration age = SettingGroup.read(NodeSettings.Streams.class, this).producerAge();
    return age.compareTo(NodeSettings.Streams.LONGEST_RETRY) < 0
        ? Stream.of(
            "replog.streams.producer-age is below 5m, so a client's retry of an append can be"
                + " stored twice; use 10m")
        : Stream.empty();
  }

  /**
   * Returns the validated settings of a node.
   *
   * @throws InvalidSettingException at the first invalid value
   */
  public NodeSettings node() {
    String host = get(Property.HOST);
    int port = port();
    URI advertise = advertise(host, port);
    String id = find(Property.ID).orElse(null);
    String defaultId = kind == NodeKind.MASTER ? FIRST_MASTER : idOf(advertise);
    return new NodeSettings(
        kind,
        id,
        defaultId,
        find(Property.DATA).orElseGet(() -> Path.of("replog-data", id == null ? defaultId : id)),
        host,
        port,
        advertise,
        kind == NodeKind.MASTER ? declared() : null,
        get(Property.JOIN),
        newCluster(id),
        kind == NodeKind.SECONDARY ? find(Property.MASTER).orElse(null) : null,
        delay(id),
        find(Property.SUPERVISED_BY).orElse(null),
        group(NodeSettings.Appends.class),
        group(NodeSettings.Streams.class),
        detection(),
        replication(),
        group(NodeSettings.Storage.class),
        group(NodeSettings.Retention.class),
        group(NodeSettings.Archive.class, find(Property.ARCHIVE_URL).orElse(null)),
        compaction(),
        get(Property.FAULTS),
        diagnostics(),
        KubernetesProperty.settings(this, kind, declared() != null),
        trust(),
        find(AccessProperty.HOSTS).orElse(List.of()),
        commandHosts(),
        find(AccessProperty.ORIGINS).orElse(List.of()),
        limits());
  }

  /** A node without tracing ignores OpenTelemetry's variables, which other programs may own. */
  private NodeSettings.Diagnostics diagnostics() {
    boolean traces = find(Property.named("tracing.endpoint")).isPresent();
    return group(
        NodeSettings.Diagnostics.class,
        traces ? TracingHeaders.of(environment) : TracingHeaders.NONE);
  }

  /** An invalid URL does not stop a node. The commands that use the URL report it. */
  private List<String> commandHosts() {
    return found(Property.URL)
        .flatMap(url -> url.form().read(url.text()))
        .orElse(List.of())
        .stream()
        .map(URI::getHost)
        .toList();
  }

  /** Like {@link NodeSettings#home}, for a command in the pod of a master or of a secondary. */
  public @Nullable Home home() {
    if (!get(KubernetesProperty.ENABLED)) {
      return null;
    }
    return find(Property.ADVERTISE)
        .map(url -> Home.of(url.toString()))
        .orElseGet(
            () -> requireNonNull(KubernetesProperty.settings(this, NodeKind.MASTER, false)).home());
  }

  /** See {@link SettingGroup#read}. */
  <R extends Record> R group(Class<R> group, @Nullable Object... derived) {
    return SettingGroup.read(group, this, derived);
  }

  private HttpLimits limits() {
    int fitting = HttpLimits.defaultConnections(trust().certificate() != null);
    int connections = find(AccessProperty.CONNECTIONS).orElse(fitting);
    return group(
        HttpLimits.class,
        connections,
        find(AccessProperty.STREAMS)
            .orElse(HttpLimits.defaultStreams(Math.min(connections, fitting))));
  }

  private boolean newCluster(@Nullable String id) {
    boolean given = get(Property.NEW_CLUSTER);
    if (given && get(Property.JOIN)) {
      throw new InvalidSettingException(
          "%s and %s are both set; a master either joins a cluster or starts a new log"
              .formatted(source(Property.JOIN), source(Property.NEW_CLUSTER)));
    }
    boolean mayStartLog = id == null || id.equals(FIRST_MASTER) || get(KubernetesProperty.ENABLED);
    if (given && kind == NodeKind.MASTER && !mayStartLog) {
      throw new InvalidSettingException(
          "%s is only valid for the master with the id %s, which starts a new log; the id is %s"
              .formatted(source(Property.NEW_CLUSTER), FIRST_MASTER, id));
    }
    return given;
  }

  /** The scheme of a node's URL: {@code http} or {@code https}. */
  public String scheme() {
    return trust().scheme();
  }

  private NodeSettings.Trust trust() {
    return new TrustSettings(this, environment.keySet()).read();
  }

  /**
   * Returns the artificial latency of this node. A secondary without a delay of its own looks it up
   * in the list for all secondaries, by the number at the end of its id. So the pods of a
   * StatefulSet can share one environment.
   */
  private Duration delay(@Nullable String id) {
    List<Duration> listed = find(Property.CLUSTER_DELAYS).orElse(List.of());
    if (kind == NodeKind.MASTER || isSet(Property.DELAY) || listed.isEmpty()) {
      return get(Property.DELAY);
    }
    if (listed.size() == 1) {
      return listed.getFirst();
    }
    Matcher numbered = NUMBERED.matcher(id == null ? "" : id);
    int number = numbered.matches() ? Integer.parseInt(numbered.group(1)) : Integer.MAX_VALUE;
    return number < listed.size() ? listed.get(number) : Duration.ZERO;
  }

  /**
   * Returns the validated settings of {@code replog cluster}.
   *
   * @throws InvalidSettingException at the first invalid value
   */
  public ClusterSettings cluster() {
    int masters = get(Property.CLUSTER_MASTERS);
    int secondaries = get(Property.CLUSTER_SECONDARIES);
    int port = port();
    int last = port + masters + secondaries - 1;
    if (last > 65535) {
      throw new InvalidSettingException(
          "%s is too high: %d nodes from port %d on would need port %d, the highest is 65535"
              .formatted(source(Property.PORT), masters + secondaries, port, last));
    }
    List<Duration> configured = find(Property.CLUSTER_DELAYS).orElse(List.of());
    if (configured.size() > secondaries) {
      throw new InvalidSettingException(
          "%s has %d delays for %d secondaries; at most one for each is allowed"
              .formatted(source(Property.CLUSTER_DELAYS), configured.size(), secondaries));
    }
    List<Duration> delays = new ArrayList<>(configured);
    while (delays.size() < secondaries) {
      delays.add(get(Property.DELAY));
    }
    return new ClusterSettings(
        masters,
        List.copyOf(delays),
        scheme(),
        get(Property.HOST),
        port,
        clusterData(),
        !isSet(Property.FAULTS) || get(Property.FAULTS),
        compaction(),
        !isSet(AccessProperty.TOKENS_FILE)
            && find(AccessProperty.HOSTS).orElse(List.of()).isEmpty()
            && !get(Property.HOST).equals("127.0.0.1"));
  }

  /** Returns the directory that contains the data directories of {@code replog cluster}. */
  public Path clusterData() {
    return find(Property.DATA).orElse(Path.of("replog-data"));
  }

  private CompactionMode compaction() {
    return find(Property.COMPACTION)
        .map(isOn -> isOn ? CompactionMode.AT_ONCE : CompactionMode.OFF)
        .orElse(CompactionMode.WITH_STREAMS);
  }

  private @Nullable List<URI> declared() {
    return find(Property.SECONDARIES).filter(all -> !all.isEmpty()).orElse(null);
  }

  private int port() {
    return find(Property.PORT).orElse(kind == NodeKind.MASTER ? 8080 : 8081);
  }

  private URI advertise(String host, int port) {
    return find(Property.ADVERTISE)
        .orElseGet(
            () -> {
              String name =
                  find(Property.ADVERTISED_HOST)
                      .orElseGet(() -> HostNames.isWildcard(host) ? hostName.get() : host);
              return URI.create(
                  scheme() + "://" + (name.contains(":") ? "[" + name + "]" : name) + ":" + port);
            });
  }

  private static String idOf(URI advertise) {
    String port = advertise.getPort() < 0 ? "" : "-" + advertise.getPort();
    return (advertise.getHost() + port)
        .replaceAll("[^A-Za-z0-9._-]+", "-")
        .replaceAll("^[._-]+", "");
  }

  private NodeSettings.Detection detection() {
    var detection = group(NodeSettings.Detection.class);
    requireAbove("suspected", detection.suspected(), "heartbeat", detection.heartbeat());
    requireAbove("unhealthy", detection.unhealthy(), "suspected", detection.suspected());
    requireAbove(
        "election-timeout", detection.electionTimeout(), "heartbeat", detection.heartbeat());
    return detection;
  }

  private NodeSettings.Replication replication() {
    var replication = group(NodeSettings.Replication.class);
    if (replication.retryCeiling().compareTo(replication.retryBase()) < 0) {
      throw contradiction("retry.ceiling", "not below", "retry.base");
    }
    return replication;
  }

  private void requireAbove(String name, Duration value, String lowerName, Duration lower) {
    if (value.compareTo(lower) <= 0) {
      throw contradiction(name, "above", lowerName);
    }
  }

  private InvalidSettingException contradiction(String wrongName, String how, String otherName) {
    Property<?> wrong = Property.named(wrongName);
    Property<?> other = Property.named(otherName);
    return new InvalidSettingException(
        "%s is %s; it must be %s %s, which is %s"
            .formatted(
                source(wrong),
                SettingType.text((Duration) get(wrong)),
                how,
                source(other),
                SettingType.text((Duration) get(other))));
  }

  /** Returns whether an option, system property or variable sets the property. */
  public boolean isSet(Property<?> property) {
    return !source(property).equals(property.name());
  }

  /**
   * Returns the name of the option, system property or variable that sets the property. Returns the
   * name of the property if the default applies.
   */
  String source(Property<?> property) {
    return found(property).map(found -> found.source()).orElse(property.name());
  }

  private <T> Optional<Found<T>> found(Property<T> property) {
    String option = options.get(property);
    if (option != null) {
      return Optional.of(new Found<>(optionName(property), option, property.type()));
    }
    for (String name : property.systemProperties()) {
      String text = systemProperties.get(name);
      if (text != null) {
        return Optional.of(new Found<>("-D" + name, text, property.type()));
      }
    }
    for (String name : property.variables()) {
      String text = environment.get(name);
      if (text != null && !text.isBlank()) {
        return Optional.of(new Found<>(name, text, property.type()));
      }
    }
    for (Property.Variable<T> variable : property.otherVariables()) {
      String text = environment.get(variable.name());
      boolean applies = variable.only() == null || variable.only() == kind;
      if (text != null && !text.isBlank() && applies) {
        return Optional.of(new Found<>(variable.name(), text, variable.form()));
      }
    }
    return Optional.ofNullable(property.defaultText())
        .map(text -> new Found<>(property.name(), text, property.type()));
  }

  private static String optionName(Property<?> property) {
    String option = property.option();
    return option == null ? property.name() : option;
  }

  private static <T> T read(Found<T> found) {
    return found
        .form()
        .read(found.text())
        .orElseThrow(
            () ->
                new InvalidSettingException(
                    "%s is '%s'; it must be %s"
                        .formatted(
                            found.source(), onOneLine(found.text()), found.form().allowed())));
  }

  /** Shortens the text and replaces control characters, so that an error message has one line. */
  private static String onOneLine(String text) {
    String line = text.replaceAll("\\p{Cntrl}+", " ");
    return line.length() <= MAX_QUOTED_LENGTH ? line : line.substring(0, MAX_QUOTED_LENGTH) + "…";
  }
}
