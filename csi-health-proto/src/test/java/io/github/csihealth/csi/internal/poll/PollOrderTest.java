package io.github.csihealth.csi.internal.poll;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class PollOrderTest {

  private final PollOrder<String> order = new PollOrder<>();

  private List<String> next(List<String> volumes) {
    return order.next(volumes).toList();
  }

  @Test
  void aFailingVolumeIsRetriedWithExponentialBackoff() {
    var polls = new ArrayList<Integer>();
    for (int poll = 1; poll <= 32; poll++) {
      if (next(List.of("v1")).isEmpty()) {
        assertThat(order.skipped()).containsExactly("v1");
      } else {
        assertThat(order.skipped()).isEmpty();
        order.failed("v1", false);
        polls.add(poll);
      }
    }
    assertThat(polls).containsExactly(1, 2, 4, 8, 16, 24, 32);
  }

  @Test
  void aSuccessfulCallResetsTheBackoff() {
    for (int poll = 1; poll <= 3; poll++) {
      if (!next(List.of("v1")).isEmpty()) {
        order.failed("v1", false);
      }
    }
    assertThat(next(List.of("v1"))).containsExactly("v1");
    order.succeeded("v1");
    assertThat(next(List.of("v1"))).containsExactly("v1");
    order.failed("v1", false);
    assertThat(next(List.of("v1"))).containsExactly("v1");
  }

  @Test
  void unreachedVolumesComeFirstAndFailedOnesLast() {
    List<String> volumes = List.of("v1", "v2", "v3", "v4", "v5");
    assertThat(next(volumes)).containsExactlyElementsOf(volumes);
    order.failed("v1", false);
    order.notReached(List.of("v3", "v4", "v5"));
    assertThat(next(volumes)).containsExactly("v3", "v4", "v5", "v2", "v1");
    order.notReached(List.of("v5", "v2", "v1"));
    assertThat(next(volumes)).containsExactly("v5", "v2", "v3", "v4", "v1");
  }

  @Test
  void volumesThatTimedOutComeLastAndTheNewestFailureFirstAmongThem() {
    List<String> volumes = List.of("old", "new", "error");
    next(volumes);
    order.failed("old", true);
    next(volumes);
    order.failed("new", true);
    order.failed("error", false);
    assertThat(next(volumes)).containsExactly("error", "new", "old");
  }

  @Test
  void aVolumeThatIsGoneIsForgotten() {
    next(List.of("v1", "v2"));
    order.failed("v1", false);
    order.notReached(List.of("v2"));
    assertThat(next(List.of("v3"))).containsExactly("v3");
    order.notReached(List.of());
    assertThat(next(List.of("v1", "v2", "v1"))).containsExactly("v1", "v2");
  }
}
