package io.replog.core;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class CommitTrackerTest {
  private static final UUID A = new UUID(0, 1);
  private static final UUID B = new UUID(0, 2);
  private static final UUID LEARNER = new UUID(0, 3);
  private static final WriteConcern MAJORITY = new WriteConcern.Majority();
  private static final WriteConcern ALL = new WriteConcern.All();

  private final CommitTracker<String> tracker = tracker(seat("a", A), seat("b", B));

  @Test
  void countsTheMastersCopyForOneCopy() {
    tracker.register(1, copies(1), false, "", "stored");
    tracker.register(1, copies(1), true, "", "durable");

    tracker.updateMaster(1, 0);
    assertThat(satisfied()).containsExactly("stored");
    tracker.updateMaster(1, 1);
    assertThat(satisfied()).containsExactly("durable");
  }

  @Test
  void aWaitingAppendDoesNotDelayLaterAppends() {
    tracker.register(1, copies(3), true, "", "needs three");
    tracker.register(2, copies(1), true, "", "needs one");
    tracker.register(3, MAJORITY, true, "", "needs two");

    tracker.updateMaster(3, 3);
    tracker.acknowledged("a", A, 3, 3);

    assertThat(satisfied()).containsExactly("needs one", "needs two");
    tracker.acknowledged("b", B, 1, 1);
    assertThat(satisfied()).containsExactly("needs three");
  }

  @Test
  void journaledAppendsCountOnlyDurableCopies() {
    tracker.register(1, MAJORITY, true, "", "durable");
    tracker.register(1, MAJORITY, false, "", "stored");

    tracker.updateMaster(1, 1);
    tracker.acknowledged("a", A, 1, 0);

    assertThat(satisfied()).containsExactly("stored");
    assertThat(tracker.committed()).isZero();
    tracker.acknowledged("a", A, 1, 1);
    assertThat(satisfied()).containsExactly("durable");
    assertThat(tracker.committed()).isEqualTo(1);
  }

  @Test
  void aLearnerCountsForANumberButNotForAMajority() {
    tracker.register(1, copies(2), true, "", "two copies");
    tracker.register(1, MAJORITY, true, "", "majority");
    tracker.updateMaster(1, 1);

    tracker.acknowledged("learner", LEARNER, 1, 1);

    assertThat(satisfied()).isEmpty();
    tracker.acknowledged("a", A, 1, 1);
    assertThat(satisfied()).containsExactly("two copies", "majority");
  }

  @Test
  void aCertificateSatisfiesOnlyTheAppendsOfItsEntry() {
    WriteConcern certified = new WriteConcern.Certified();
    tracker.register(1, certified, true, "", "first");
    tracker.register(2, certified, true, "", "second");
    tracker.register(3, certified, true, "", "third");
    tracker.register(2, certified, true, "", "second again");
    tracker.updateMaster(3, 3);
    assertThat(tracker.uncertified(10)).isEmpty();

    tracker.acknowledged("a", A, 2, 2);
    assertThat(tracker.committed()).isEqualTo(2);
    assertThat(satisfied()).isEmpty();
    assertThat(tracker.uncertified(10)).containsExactly(1L, 2L);
    assertThat(tracker.uncertified(1)).containsExactly(1L);

    tracker.certified(2);
    assertThat(satisfied()).containsExactly("second", "second again");
    assertThat(tracker.uncertified(10)).containsExactly(1L);
    assertThat(tracker.waiting()).isEqualTo(2);
  }

  @Test
  void tokensTakeTurnsInTheQueueForSignatures() {
    tracker.updateMaster(1000, 1000);
    tracker.acknowledged("a", A, 1000, 1000);
    assertThat(tracker.committed()).isEqualTo(1000);
    for (long sequence = 1; sequence <= 96; sequence++) {
      tracker.register(sequence, new WriteConcern.Certified(), true, "busy", "busy");
    }

    // a token that always has one append waiting gets every third signature
    List<String> served = new ArrayList<>();
    for (long sequence = 100; served.size() < 100; sequence++) {
      tracker.register(sequence, new WriteConcern.Certified(), true, "calm", "calm");
      do {
        tracker.certified(tracker.uncertified(1).getFirst());
        served.addAll(satisfied());
      } while (!served.getLast().equals("calm"));
    }
    assertThat(String.join(" ", served))
        .doesNotContain("busy busy busy")
        .doesNotContain("calm calm");
  }

  @Test
  void aCancelledAppendDoesNotDelayTheNextAppendOfItsToken() {
    tracker.updateMaster(1000, 1000);
    tracker.acknowledged("a", A, 1000, 1000);
    assertThat(tracker.committed()).isEqualTo(1000);
    for (long sequence = 1; sequence <= 5; sequence++) {
      tracker.register(sequence, new WriteConcern.Certified(), true, "busy", "busy");
      tracker.remove(tracker.register(99, new WriteConcern.Certified(), true, "calm", "gone"));
    }
    tracker.register(100, new WriteConcern.Certified(), true, "calm", "calm");

    assertThat(tracker.uncertified(3)).containsExactly(1L, 100L, 2L);
  }

  @Test
  void aRetryOfAnOldAppendWaitsForSignaturesBehindEarlierArrivals() {
    for (long sequence : List.of(5L, 6L, 1L, 2L)) {
      tracker.register(sequence, new WriteConcern.Certified(), true, "", "append");
    }
    tracker.updateMaster(6, 6);
    tracker.acknowledged("a", A, 5, 5);
    assertThat(tracker.committed()).isEqualTo(5);

    assertThat(tracker.uncertified(10)).containsExactly(5L, 1L, 2L);
    assertThat(tracker.lowestUncertified()).isEqualTo(1);
  }

  @Test
  void aLearnerCanSatisfyANumberBelowTheMajority() {
    CommitTracker<String> five =
        tracker(seat("a", A), seat("b", B), seat("c", null), seat("d", null));
    five.register(1, copies(2), true, "", "two of five");
    five.updateMaster(1, 1);

    five.acknowledged("learner", LEARNER, 1, 1);

    assertThat(five.satisfied())
        .extracting(CommitTracker.Waiter::subject)
        .containsExactly("two of five");
  }

  @Test
  void allIncludesVacantSeats() {
    CommitTracker<String> vacant = tracker(seat("a", A), seat("b", null));
    vacant.register(1, ALL, true, "", "all");
    vacant.updateMaster(1, 1);
    vacant.acknowledged("a", A, 1, 1);
    assertThat(vacant.satisfied()).isEmpty();

    vacant.membership(
        new Membership(new Configuration(1, 2, List.of(seat("a", A), seat("b", B))), null));
    vacant.acknowledged("b", B, 1, 1);
    assertThat(vacant.satisfied()).hasSize(1);
  }

  @Test
  void ignoresTheAcknowledgementsOfAReplacedStore() {
    tracker.updateMaster(5, 5);
    tracker.acknowledged("a", A, 5, 5);
    assertThat(tracker.committed()).isEqualTo(5);
    tracker.updateMaster(9, 9);
    tracker.acknowledged("a", LEARNER, 9, 9);

    assertThat(tracker.committed()).isEqualTo(5);
  }

  @Test
  void theCommittedSequenceNeverDecreases() {
    tracker.updateMaster(5, 5);
    tracker.acknowledged("a", A, 5, 5);
    tracker.acknowledged("a", A, 3, 2);
    assertThat(tracker.committed()).isEqualTo(5);
    tracker.forget("a");
    assertThat(tracker.committed()).isEqualTo(5);
  }

  @Test
  void doesNotReturnARemovedAppend() {
    var waiter = tracker.register(1, copies(1), true, "", "gone");
    tracker.remove(waiter);
    tracker.remove(waiter);
    tracker.updateMaster(1, 1);

    assertThat(tracker.waiting()).isZero();
    assertThat(satisfied()).isEmpty();
  }

  @Test
  void drainsWaitingAppendsInSequenceOrder() {
    tracker.register(3, ALL, true, "", "third");
    tracker.register(1, copies(3), true, "", "first");
    tracker.register(2, MAJORITY, true, "", "second");

    assertThat(tracker.drain())
        .extracting(CommitTracker.Waiter::subject)
        .containsExactly("first", "second", "third");
    assertThat(tracker.waiting()).isZero();
  }

  private List<String> satisfied() {
    return tracker.satisfied().stream().map(CommitTracker.Waiter::subject).toList();
  }

  private static CommitTracker<String> tracker(Seat... seats) {
    return new CommitTracker<>(
        new Membership(new Configuration(1, 1, List.of(seats)), null), 0, 0, 0);
  }

  private static Seat seat(String node, UUID store) {
    return new Seat(node, store, "http://" + node);
  }

  private static WriteConcern copies(int count) {
    return new WriteConcern.Copies(count);
  }
}
