package io.replog.cli.cluster;

import static java.util.stream.Collectors.toUnmodifiableSet;

import io.replog.config.AccessProperty;
import io.replog.config.Property;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Environment of the node processes that {@code replog cluster} or {@code replog scenario} starts.
 * The nodes inherit the environment of the command, except for its access token and for settings
 * that differ between nodes, such as the port.
 *
 * @param removedVariables environment variables that the nodes do not inherit
 * @param removedProperties system properties that the nodes do not inherit
 * @param addedVariables environment variables that are set for the nodes
 * @param shellPrefix variable assignments that the user must put before a command that starts the
 *     node manually in the same shell
 */
public record ChildEnvironment(
    Set<String> removedVariables,
    Set<String> removedProperties,
    Map<String, String> addedVariables,
    String shellPrefix) {

  /**
   * Returns the environment for the nodes that this process starts.
   *
   * @param own environment variables of this process
   * @param settings additional settings for the nodes
   */
  public static ChildEnvironment of(Map<String, String> own, Map<Property<?>, String> settings) {
    List<Property<?>> removed = new ArrayList<>(Property.nodeProperties());
    removed.addAll(Property.clusterProperties());
    // nodes do not need the client's token, and the printed commands would contain it
    removed.add(AccessProperty.TOKEN);
    removed.add(Property.COMPACTION); // the masters' flag decides
    Set<String> variables =
        removed.stream().flatMap(p -> p.allVariables().stream()).collect(toUnmodifiableSet());
    Set<String> properties =
        removed.stream().flatMap(p -> p.systemProperties().stream()).collect(toUnmodifiableSet());
    Map<String, String> added = new TreeMap<>();
    settings.forEach((property, value) -> added.put(property.variables().getFirst(), value));
    Map<String, String> needed = new TreeMap<>(added);
    Stream.concat(
            Stream.of("REPLOG_HEAP", "REPLOG_JAVA_OPTS", "REPLOG_JAVA_HOME"),
            Property.all().stream().flatMap(p -> p.allVariables().stream()))
        .filter(name -> !variables.contains(name) && own.containsKey(name))
        .forEach(name -> needed.putIfAbsent(name, own.getOrDefault(name, "")));
    StringBuilder shown = new StringBuilder();
    needed.forEach(
        (name, value) ->
            shown
                .append(name)
                .append('=')
                .append(LaunchCommand.shellQuote(List.of(value)))
                .append(' '));
    return new ChildEnvironment(variables, properties, added, shown.toString());
  }
}
