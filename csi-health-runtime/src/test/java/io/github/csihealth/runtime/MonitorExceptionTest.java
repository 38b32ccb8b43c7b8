package io.github.csihealth.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.MonitorException.Reason;
import org.junit.jupiter.api.Test;

class MonitorExceptionTest {

  @Test
  void theMessageIsTheProblemInOneLineFollowedByTheAdvice() {
    var cause = new IllegalStateException();

    var failure = MonitorException.of(Reason.UNEXPECTED, "two\nlines", "restart it", cause);

    assertThat(failure).hasMessage("two lines: restart it").cause().isSameAs(cause);
    assertThat(failure.problem()).isEqualTo("two lines");
    assertThat(failure.reason()).isEqualTo(Reason.UNEXPECTED);
  }
}
