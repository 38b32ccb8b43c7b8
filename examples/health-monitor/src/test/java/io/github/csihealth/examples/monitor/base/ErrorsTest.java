package io.github.csihealth.examples.monitor.base;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class ErrorsTest {

  @Test
  void theRootCauseIsDescribed() {
    assertThat(Errors.describe(new IllegalStateException(new IOException("disk\nfull"))))
        .isEqualTo("IOException: disk full");
  }

  @Test
  void causesMayFormALoop() {
    var outer = new IOException("outer");
    outer.initCause(new IOException("inner", outer));
    assertThat(Errors.describe(outer)).startsWith("IOException: ");
  }
}
