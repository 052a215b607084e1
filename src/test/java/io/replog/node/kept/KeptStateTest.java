package io.replog.node.kept;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeptStateTest {
  /** Each row has the facts at successive moments, and the state after the last one. */
  @ParameterizedTest
  @CsvSource({
    "'', false, true",
    "fenced, true, false",
    "fenced peerKnowsOfNone, false, true",
    "fenced peerKnowsOfNone peerHasCatalog, true, false",
    "fenced knowsAll peerHasCatalog, false, true",
    "peerHasCatalog, true, false",
    "peerHasCatalog; nothing, false, true",
    "fenced applied inForce peerKnowsOfNone, true, false",
    "fenced applied inForce served, true, false",
    "fenced applied inForce served complete, true, true",
    "fenced applied inForce served complete; fenced applied inForce served, true, true",
    "fenced applied inForce served complete missedErasure, true, false",
    "fenced applied peerKnowsOfNone; fenced applied inForce, true, true",
    "fenced peerKnowsOfNone; fenced applied inForce, true, false"
  })
  void theFactsDecideWhetherANodeIsReady(String moments, boolean expectsCatalog, boolean isReady) {
    KeptState state = KeptState.atStart(moments.startsWith("fenced"));
    for (String moment : moments.split("; ", -1)) {
      List<String> facts = List.of(moment.split(" ", -1));
      state =
          state.next(
              new KeptState.Facts(
                  facts.contains("fenced"),
                  facts.contains("applied"),
                  facts.contains("inForce"),
                  facts.contains("knowsAll"),
                  facts.contains("peerHasCatalog"),
                  facts.contains("peerKnowsOfNone"),
                  facts.contains("served") ? facts.contains("complete") : null,
                  facts.contains("missedErasure")));
    }

    assertThat(state.expectsCatalog()).isEqualTo(expectsCatalog);
    assertThat(state.isReady()).isEqualTo(isReady);
  }
}
