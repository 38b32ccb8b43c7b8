package io.github.csihealth.examples.driverconformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
class DriverProbeTest {

  @Test
  void theInnermostCauseIsFound() {
    var root = new IOException("root");
    assertThat(DriverProbe.rootCause(new IOException(new IOException(root)))).isSameAs(root);
  }

  @Test
  void causesMayFormALoop() {
    var outer = new IOException("outer");
    outer.initCause(new IOException("inner", outer));
    assertThat(DriverProbe.rootCause(outer)).isIn(outer, outer.getCause());
  }
}
