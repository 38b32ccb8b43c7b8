package io.github.csihealth.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

class ControllerUnderTestTest {

  @Test
  void aPollThatReturnsEndsACrash() throws Exception {
    var polls = new AtomicInteger();
    var controller =
        ControllerUnderTest.stepped(() -> {
          if (polls.incrementAndGet() == 1) {
            throw new IOException("outage");
          }
        });

    controller.step();
    assertThat(controller.crash()).isPresent();
    controller.step();
    assertThat(controller.crash()).isEmpty();
  }
}
