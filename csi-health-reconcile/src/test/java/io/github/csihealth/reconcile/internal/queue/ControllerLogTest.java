package io.github.csihealth.reconcile.internal.queue;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import org.junit.jupiter.api.Test;

class ControllerLogTest {
  @Test
  void aMessageStaysOnOneLine() {
    var lines = new ArrayList<String>();
    var log = new ControllerLog((level, line) -> lines.add(line.get()), Timeline.withoutJitter());
    String message = "a\nb\rc\u0085d\u2028e\u2029f";
    log.debug(() -> message);
    log.info(message);
    log.warn(message);
    log.warnThrottled("topic", message);
    assertThat(lines).hasSize(4).containsOnly("a b c d e f");
  }

  @Test
  void noControlCharacterGetsIntoAnyKindOfLine() {
    var lines = new ArrayList<String>();
    var log = new ControllerLog((level, line) -> lines.add(line.get()), Timeline.withoutJitter());
    String message = "a\033b\bc\0d\013e\177f\u009bg\n\nh";
    log.warnOnce("once", message);
    log.warnPerObject("warning", message);
    log.infoPerObject("info", message);
    log.warnThrottled("throttled", message);
    log.warnThrottled("throttled", message); // The repetition is a line too, at DEBUG.
    assertThat(lines).hasSize(5).containsOnly("a b c d e f g  h");
  }
}
