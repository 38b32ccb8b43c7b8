package io.github.csihealth.csi.internal.poll;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Concurrent calls, which end in another order than they started. */
class BrakeTest {
  private final Brake brake = new Brake(1000);

  private List<Integer> startUntilEngaged() {
    var calls = new ArrayList<Integer>();
    while (!brake.isEngaged()) {
      calls.add(brake.start());
    }
    return calls;
  }

  @Test
  void runningCallsCountUntilTheBackendHasAnsweredMany() {
    var rounds = new ArrayList<Integer>();
    for (int i = 0; i < 6; i++) {
      List<Integer> calls = startUntilEngaged();
      calls.forEach(brake::answered);
      rounds.add(calls.size());
    }
    assertThat(rounds).containsExactly(180, 180, 360, 720, 1000, 1000);
  }

  @Test
  void timeoutsAreRefundedByALaterCallThatEndedEarlier() {
    List<Integer> calls = startUntilEngaged();
    calls.subList(0, 90).forEach(brake::overloaded);
    brake.answered(calls.get(179));
    calls.subList(90, 179).forEach(brake::overloaded);

    assertThat(startUntilEngaged()).hasSize(180);
  }

  @Test
  void aLateAnswerRefundsNoLaterCall() {
    List<Integer> calls = startUntilEngaged();
    brake.answered(calls.get(9));
    brake.answered(calls.get(0));

    assertThat(startUntilEngaged()).hasSize(10);
  }
}
