package io.github.csihealth.runtime.internal.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class MissedPollsTest {

  @Test
  void onlyThreePollsInARowCount() {
    var polls = new MissedPolls();
    polls.record(List.of("a", "b"));
    polls.record(List.of("a"));
    assertThat(polls.overdue()).isEmpty();
    for (int poll = 0; poll < 2; poll++) {
      polls.record(List.of("a", "b"));
      assertThat(polls.overdue()).containsExactly("a");
    }
  }
}
