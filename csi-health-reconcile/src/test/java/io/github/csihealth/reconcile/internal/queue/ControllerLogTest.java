package io.github.csihealth.reconcile.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class ControllerLogTest {
  @Test
  void aMessageStaysOnOneLine() {
    var lines = new ArrayList<String>();
    var log =
        new ControllerLog((level, message) -> lines.add(message.get()), Timeline.withoutJitter());
    log.info("a\nb\rc\u0085d\u2028e\u2029f");
    assertThat(lines).containsExactly("a b c d e f");
  }
}
