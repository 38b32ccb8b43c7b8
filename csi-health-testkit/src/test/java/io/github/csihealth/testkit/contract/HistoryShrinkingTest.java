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

  private final ContractOptions options = new ContractOptions().seed(1);
  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  @Test
  void aRandomFailureIsShrunkAndItsSeedReplaysIt() throws Exception {
    options.timeToShrink = Eventually.NEVER;
    contract.openBroken(NEVER_CLEARS);
    String failure =
        Assertions.assertThrows(AssertionError.class, contract::checkRandomHistories).getMessage();
    String history = failure.substring(failure.indexOf("Shrunk history"));
    assertThat(history.lines()).as("a heading, and one or two steps").hasSizeBetween(2, 3);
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
        .as("longer than when it is fully shrunk")
        .hasSizeGreaterThan(3);
  }
}
