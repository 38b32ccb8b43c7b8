package io.github.csihealth.examples.remediator;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** {@link Remediator#rootCause}. */
@Timeout(600)
class RootCauseTest {

  @Test
  void theInnermostCauseIsFound() {
    var root = new IOException("root");
    assertThat(Remediator.rootCause(new IOException(new IOException(root)))).isSameAs(root);
  }

  @Test
  void causesMayFormALoop() {
    var outer = new IOException("outer");
    outer.initCause(new IOException("inner", outer));
    assertThat(Remediator.rootCause(outer)).isIn(outer, outer.getCause());
  }
}
