package io.replog.it.clients;

import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;

import io.replog.it.clients.RelayTrial.Outcome;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;

/** What a library has reported about the appends to one stream. Thread-safe. */
final class StreamLedger {
  /**
   * One call. Each call has a value of its own.
   *
   * @param isNumbered whether the call has a producer's number. Such calls keep their order also if
   *     their outcome is unknown
   */
  record Entry(int caller, String value, Outcome outcome, boolean isNumbered) {}

  private final String name;
  private final List<Entry> entries = new CopyOnWriteArrayList<>();

  StreamLedger(String name) {
    this.name = name;
  }

  String name() {
    return name;
  }

  void add(Entry entry) {
    entries.add(entry);
  }

  /**
   * Fails unless the stream has each success once and in its caller's order, and beside these only
   * values with an unknown outcome.
   */
  void compareWith(List<String> stream) {
    List<String> possible =
        entries.stream()
            .filter(one -> one.outcome != Outcome.NOT_STORED)
            .map(Entry::value)
            .toList();
    assertThat(stream)
        .as("%s after %s", name, entries)
        .doesNotHaveDuplicates()
        .isSubsetOf(possible);
    for (List<Entry> calls : entries.stream().collect(groupingBy(Entry::caller)).values()) {
      assertOrder(stream, calls, one -> one.outcome == Outcome.STORED);
      // Python's threads number their appends to one stream independently
      if (calls.size() == entries.size()) {
        assertOrder(stream, calls, one -> one.isNumbered && stream.contains(one.value));
      }
    }
  }

  private void assertOrder(List<String> stream, List<Entry> calls, Predicate<Entry> isOrdered) {
    List<String> ordered = calls.stream().filter(isOrdered).map(Entry::value).toList();
    assertThat(stream.stream().filter(ordered::contains).toList())
        .as("%s after %s", name, calls)
        .isEqualTo(ordered);
  }
}
