package io.github.csihealth.csi.internal.poll;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PollOrderTest {

  private final PollOrder<String> turns = new PollOrder<>();

  @Test
  void aVolumeThatFailsAgainAndAgainIsLeftOutOfMoreAndMorePolls() {
    var polls = new ArrayList<Integer>();
    for (int poll = 1; poll <= 32; poll++) {
      if (turns.next(List.of("v1")).isEmpty()) {
        assertThat(turns.resting()).containsExactly("v1");
      } else {
        assertThat(turns.resting()).isEmpty();
        turns.failed("v1");
        polls.add(poll);
      }
    }
    assertThat(polls).containsExactly(1, 2, 4, 8, 16, 24, 32);
  }

  @Test
  void anAnswerEndsThat() {
    for (int poll = 1; poll <= 3; poll++) {
      if (!turns.next(List.of("v1")).isEmpty()) {
        turns.failed("v1");
      }
    }
    assertThat(turns.next(List.of("v1"))).containsExactly("v1");
    turns.answered("v1");
    assertThat(turns.next(List.of("v1"))).containsExactly("v1");
    turns.failed("v1");
    assertThat(turns.next(List.of("v1"))).containsExactly("v1");
  }

  @Test
  void whoWasNotReachedComesFirstAndWhoFailedComesLast() {
    List<String> volumes = List.of("v1", "v2", "v3", "v4", "v5");
    assertThat(turns.next(volumes)).containsExactlyElementsOf(volumes);
    turns.failed("v1");
    turns.notReached(List.of("v3", "v4", "v5"));
    assertThat(turns.next(volumes)).containsExactly("v3", "v4", "v5", "v2", "v1");
    turns.notReached(List.of("v5", "v2", "v1"));
    assertThat(turns.next(volumes)).containsExactly("v5", "v2", "v3", "v4", "v1");
  }

  @Test
  void aVolumeThatIsGoneIsForgotten() {
    turns.next(List.of("v1", "v2"));
    turns.failed("v1");
    turns.notReached(List.of("v2"));
    assertThat(turns.next(List.of("v3"))).containsExactly("v3");
    turns.notReached(List.of());
    assertThat(turns.next(List.of("v1", "v2", "v1"))).containsExactly("v1", "v2");
  }
}
