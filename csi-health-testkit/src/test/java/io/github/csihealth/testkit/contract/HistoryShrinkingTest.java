package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ControllerBug.NEVER_CLEARS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.testkit.support.Eventually;
import java.time.Duration;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The controller contract shrinks a random history that fails, for as long as it may. */
@Tag("slow")
class HistoryShrinkingTest {

  private static final Duration NO_TIME_LIMIT = Eventually.NEVER;

  /** A heading, and two steps. */
  private static final int MAX_LINES_WHEN_SHRUNK = 3;

  private final ContractOptions options = new ContractOptions().seed(1);
  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  @Test
  void aRandomFailureIsShrunkAndItsSeedReplaysIt() throws Exception {
    options.timeToShrink = NO_TIME_LIMIT;
    contract.openBroken(NEVER_CLEARS);
    String failure =
        Assertions.assertThrows(AssertionError.class, contract::checkRandomHistories).getMessage();
    String history = failure.substring(failure.indexOf("Shrunk history"));
    assertThat(history.lines())
        .as("a heading, and one or two steps")
        .hasSizeBetween(2, MAX_LINES_WHEN_SHRUNK);
    options.seed(Long.parseLong(history.replaceAll("(?s).*seed=(\\d+).*", "$1"))).histories(1);
    assertThatThrownBy(contract::checkRandomHistories).hasMessageEndingWith(history);
  }

  @Test
  void aRandomFailureIsReportedWhenTheTimeToShrinkItEnds() throws Exception {
    options.timeToShrink = Duration.ZERO;
    contract.openBroken(NEVER_CLEARS);
    String failure =
        Assertions.assertThrows(AssertionError.class, contract::checkRandomHistories).getMessage();
    assertThat(failure.substring(failure.indexOf("Shrunk history")).lines())
        .hasSizeGreaterThan(MAX_LINES_WHEN_SHRUNK);
  }
}
