package io.replog.node.master;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The simulator takes the listed transitions. These must stay impossible. */
class PhaseMachineTest {
  @ParameterizedTest
  @MethodSource("shortcuts")
  void noNodeLeadsWithoutATakeoverOrAfterItsStop(
      Class<? extends Phase> from, Class<? extends Phase> to) {
    assertThatIllegalStateException()
        .isThrownBy(() -> PhaseMachine.checkTransition(from, to))
        .withMessageStartingWith(to.getSimpleName() + " cannot follow ");
  }

  static Stream<Arguments> shortcuts() {
    return Stream.of(
        Arguments.of(null, ActiveMaster.class),
        Arguments.of(Standby.class, ActiveMaster.class),
        Arguments.of(ActiveMaster.class, ActiveMaster.class),
        Arguments.of(ActiveMaster.class, Takeover.class),
        Arguments.of(BootstrapPhase.class, Takeover.class),
        Arguments.of(RepairingPhase.class, Takeover.class),
        Arguments.of(RepairingPhase.class, ActiveMaster.class),
        Arguments.of(StoppingPhase.class, Standby.class));
  }
}
