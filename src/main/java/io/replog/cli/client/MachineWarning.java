package io.replog.cli.client;

import com.fasterxml.jackson.core.JsonParser;
import io.replog.client.ClusterView;
import io.replog.json.JsonFactories;
import io.replog.json.JsonValues;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the dangers in how Kubernetes runs a cluster, for {@code replog status}. */
final class MachineWarning {
  private MachineWarning() {}

  static Stream<String> all(ClusterView view) {
    return Stream.of(ofMaster(view), of(view), ofAllMasters(view)).flatMap(Optional::stream);
  }

  /** Returns the master's own warning, such as that its disk is the last copy and ephemeral. */
  static Optional<String> ofMaster(ClusterView view) {
    return discovery(view).get("warning") instanceof String warning
        ? Optional.of("Warning: " + warning + ".")
        : Optional.empty();
  }

  /** Returns a warning if the master knows of a machine that holds a majority of the copies. */
  static Optional<String> of(ClusterView view) {
    ClusterView.Quorum quorum = view.quorum();
    Long majority = quorum == null ? null : quorum.majority();
    if (quorum == null || majority == null) {
      return Optional.empty();
    }
    List<String> copies = new ArrayList<>();
    Optional.ofNullable(view.active()).map(ClusterView.Active::node).ifPresent(copies::add);
    view.nodes().stream()
        .filter(node -> Boolean.TRUE.equals(node.voting()))
        .forEach(node -> copies.add(node.node()));
    Map<?, ?> machines = machines(view);
    Map<String, List<String>> byMachine = new TreeMap<>();
    for (String node : copies) {
      if (machines.get(node) instanceof String machine) {
        byMachine.computeIfAbsent(machine, _ -> new ArrayList<>()).add(node);
      }
    }
    return byMachine.entrySet().stream()
        .filter(held -> held.getValue().size() >= majority)
        .findFirst()
        .map(
            held ->
                "Warning: the machine %s holds %d of %d copies (%s). Its loss can lose committed entries."
                    .formatted(
                        held.getKey(),
                        held.getValue().size(),
                        quorum.copies(),
                        String.join(", ", held.getValue())));
  }

  /** Returns a warning if there are standbys, and all share the active master's machine. */
  static Optional<String> ofAllMasters(ClusterView view) {
    Set<String> masters = new TreeSet<>();
    Optional.ofNullable(view.node())
        .filter(_ -> !"SECONDARY".equals(view.role()))
        .ifPresent(masters::add);
    view.masters().forEach(master -> masters.add(master.node()));
    Map<?, ?> machines = machines(view);
    List<?> used = masters.stream().map(machines::get).distinct().toList();
    return masters.size() > 1 && used.size() == 1 && used.getFirst() instanceof String machine
        ? Optional.of(
            ("Warning: all masters run on the machine %s (%s), so no standby can take over if it"
                    + " fails. Once another machine is free, delete a standby's pod.")
                .formatted(machine, String.join(", ", masters)))
        : Optional.empty();
  }

  private static Map<?, ?> machines(ClusterView view) {
    return discovery(view).get("machines") instanceof Map<?, ?> all ? all : Map.of();
  }

  private static Map<?, ?> discovery(ClusterView view) {
    return member(view, "discovery") instanceof Map<?, ?> discovery ? discovery : Map.of();
  }

  /** Returns a member of the status that the client library does not read. */
  static @Nullable Object member(ClusterView view, String name) {
    try (JsonParser json = JsonFactories.LOCAL.createParser(view.json())) {
      json.nextToken();
      return JsonValues.readObject(json).get(name);
    } catch (IOException e) {
      throw new UncheckedIOException("the client has parsed this text before", e);
    }
  }
}
