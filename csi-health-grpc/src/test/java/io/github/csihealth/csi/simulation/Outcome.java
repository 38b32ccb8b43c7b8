package io.github.csihealth.csi.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import java.util.List;

/**
 * What a simulation has measured, with assertions on it.
 *
 * @param longestWait how many minutes a new fault of a watched volume could go unnoticed
 */
record Outcome(Scenario scenario, double longestWait, List<Poll> polls) {
  /** A poll that began at minute {@code start}. Its calls and failures include lists. */
  record Poll(double start, int calls, int auditCalls, int failures, boolean hasListed) {}

  @CanIgnoreReturnValue
  Outcome assertWaitAtMost(double minutes) {
    assertThat(longestWait).as("longest wait with %s", scenario).isLessThanOrEqualTo(minutes);
    return this;
  }

  /** Leaves out the polls that began before this minute. The longest wait stays as it is. */
  Outcome pollsFromMinute(double minute) {
    return new Outcome(
        scenario, longestWait, polls.stream().filter(poll -> poll.start >= minute).toList());
  }

  @CanIgnoreReturnValue
  Outcome assertFailuresPerPollAtMost(double calls) {
    double most = polls.stream().mapToInt(Poll::failures).max().orElseThrow();
    assertThat(most).as("most failed calls with %s", scenario).isLessThanOrEqualTo(calls);
    return this;
  }

  @CanIgnoreReturnValue
  Outcome assertMeanFailuresAtMost(double calls) {
    double mean = polls.stream().mapToInt(Poll::failures).average().orElseThrow();
    assertThat(mean).as("mean of failed calls with %s", scenario).isLessThanOrEqualTo(calls);
    return this;
  }

  /** Asserts that each poll made one successful list, and no other call except for the audit. */
  void assertOnlyLists() {
    assertThat(polls)
        .as("polls with %s", scenario)
        .isNotEmpty()
        .allMatch(poll -> poll.hasListed && poll.calls - poll.auditCalls == 1)
        .allMatch(poll -> poll.auditCalls <= 32);
  }
}
