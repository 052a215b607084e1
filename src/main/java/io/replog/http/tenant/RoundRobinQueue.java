package io.replog.http.tenant;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Queue;
import java.util.SequencedMap;
import java.util.function.Predicate;

/** A queue that returns one element of each party in turn. Not thread-safe. */
final class RoundRobinQueue<T> {
  /** The parties that have elements, in the order of their turns. */
  private final SequencedMap<Object, Deque<T>> queues = new LinkedHashMap<>();

  private int size;

  void add(Object party, T element) {
    queues.computeIfAbsent(party, _ -> new ArrayDeque<>()).add(element);
    size++;
  }

  /**
   * Adds an element in front of the other elements of its party.
   *
   * @param firstTurn whether a party without elements gets the next turn, and not the last one
   * @param staysAhead matches the leading elements that the new element must not overtake
   */
  void addFirst(Object party, T element, boolean firstTurn, Predicate<T> staysAhead) {
    if (firstTurn && !has(party)) {
      queues.putFirst(party, new ArrayDeque<>());
    }
    Deque<T> ofParty = queues.computeIfAbsent(party, _ -> new ArrayDeque<>());
    Deque<T> ahead = new ArrayDeque<>();
    while (!ofParty.isEmpty() && staysAhead.test(ofParty.getFirst())) {
      ahead.push(ofParty.pop());
    }
    ofParty.push(element);
    ahead.forEach(ofParty::push);
    size++;
  }

  boolean has(Object party) {
    return queues.containsKey(party);
  }

  /** Returns whether another party has an element. */
  boolean hasOtherThan(Object party) {
    return queues.size() > (has(party) ? 1 : 0);
  }

  /** Removes the next element. The queue must not be empty. */
  T remove() {
    var turn = queues.pollFirstEntry();
    T element = turn.getValue().remove();
    if (!turn.getValue().isEmpty()) {
      queues.putLast(turn.getKey(), turn.getValue());
    }
    size--;
    return element;
  }

  /** Removes the elements of one party that match. */
  void removeIf(Object party, Predicate<T> filter) {
    Queue<T> ofParty = queues.get(party);
    if (ofParty != null) {
      size -= ofParty.size();
      ofParty.removeIf(filter);
      size += ofParty.size();
      if (ofParty.isEmpty()) {
        queues.remove(party);
      }
    }
  }

  void removeIf(Predicate<T> filter) {
    queues.values().forEach(queue -> queue.removeIf(filter));
    queues.values().removeIf(Queue::isEmpty);
    size = queues.values().stream().mapToInt(Queue::size).sum();
  }

  int size() {
    return size;
  }

  boolean isEmpty() {
    return size == 0;
  }
}
