package io.replog.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.replog.client.NumberedProducers.Numbered;
import org.junit.jupiter.api.Test;

class NumberedProducersTest {
  private final NumberedProducers producers = new NumberedProducers(true);

  @Test
  void manyOtherStreamsMakeAnIdleStreamBeginAnEpochButABusyOneKeepsItsProducer() throws Exception {
    Numbered busy = producers.lend("busy");
    Numbered idle = producers.lend("idle");
    long epoch = idle.epoch();
    idle.giveBack(true);
    for (int i = 0; i < 3000; i++) {
      producers.lend("other" + i).giveBack(true);
    }

    Numbered again = producers.lend("idle");
    assertThat(again.id()).isEqualTo(idle.id());
    assertThat(again.seq()).isZero();
    assertThat(again.epoch()).isGreaterThan(epoch);
    assertThat(producers.lend("busy").id()).isNotEqualTo(busy.id());
    busy.giveBack(true);
    assertThat(producers.lend("busy").seq()).isEqualTo(1);
  }
}
