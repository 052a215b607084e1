package io.replog.core;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the machines whose loss a cluster would not survive. The active master lists them as
 * problems, and {@code replog status} looks for them while no master leads.
 *
 * @param machines the machine of each node by its id, as far as it is known
 */
public record Placement(Map<?, ?> machines) {
  /**
   * Describes the machine that holds a majority of the copies, if there is one.
   *
   * @param voters the active master and the voting secondaries
   */
  public Optional<String> ofMajority(List<String> voters, long majority, long copies) {
    Map<String, List<String>> byMachine = new TreeMap<>();
    for (String node : voters) {
      if (machines.get(node) instanceof String machine) {
        byMachine.computeIfAbsent(machine, _ -> new ArrayList<>()).add(node);
      }
    }
    return byMachine.entrySet().stream()
        .filter(held -> held.getValue().size() >= majority)
        .findFirst()
        .map(
            held ->
                "the machine %s holds %d of %d copies (%s). Its loss can lose committed entries"
                    .formatted(
                        held.getKey(),
                        held.getValue().size(),
                        copies,
                        String.join(", ", held.getValue())));
  }

  /** Describes the machine that runs all masters, if there are several masters. */
  public Optional<String> ofAllMasters(Collection<String> masters) {
    List<?> used = masters.stream().map(machines::get).distinct().toList();
    return masters.size() > 1 && used.size() == 1 && used.getFirst() instanceof String machine
        ? Optional.of(
            "all masters run on the machine %s (%s), so no standby can take over if it fails"
                .formatted(machine, String.join(", ", new TreeSet<>(masters))))
        : Optional.empty();
  }
}
