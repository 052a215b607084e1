package io.replog.cli.client;

import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Orders the ids of nodes for people: {@code secondary-2} comes before {@code secondary-10}. */
final class NodeNames {
  static final Comparator<String> ORDER =
      Comparator.comparing(NodeNames::padded).thenComparing(Comparator.naturalOrder());

  private static final Pattern NUMBER = Pattern.compile("[0-9]+");
  private static final int DIGITS = 20;

  private NodeNames() {}

  static <T> List<T> sorted(List<T> items, Function<T, String> id) {
    return items.stream().sorted(Comparator.comparing(id, ORDER)).toList();
  }

  private static String padded(String id) {
    return NUMBER
        .matcher(id)
        .replaceAll(found -> "0".repeat(Math.max(0, DIGITS - found.group().length())) + "$0");
  }
}
