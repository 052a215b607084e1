package io.replog.archive;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Consecutive entries that no object of the archive has.
 *
 * @param isAccepted whether an operator has given up these entries
 */
public record Gap(long first, long last, boolean isAccepted) {
  /** Returns what the objects lack of a range. Needs memory for the gaps, not for the objects. */
  static List<Gap> in(Stream<ObjectName> objects, long from, long last) {
    TreeMap<Long, Long> open = new TreeMap<>(from <= last ? Map.of(from, last) : Map.of());
    objects.forEach(
        name -> {
          for (var gap = open.floorEntry(name.last());
              gap != null && gap.getValue() >= name.first();
              gap = open.lowerEntry(gap.getKey())) {
            open.remove(gap.getKey());
            if (gap.getKey() < name.first()) {
              open.put(gap.getKey(), name.first() - 1);
            }
            if (gap.getValue() > name.last()) {
              open.put(name.last() + 1, gap.getValue());
            }
          }
        });
    List<Gap> gaps = new ArrayList<>();
    open.forEach((first, end) -> gaps.add(new Gap(first, end, false)));
    return gaps;
  }

  boolean has(long sequence) {
    return first <= sequence && sequence <= last;
  }

  @Override
  public String toString() {
    return first == last ? "entry " + first : "entries " + first + " to " + last;
  }
}
