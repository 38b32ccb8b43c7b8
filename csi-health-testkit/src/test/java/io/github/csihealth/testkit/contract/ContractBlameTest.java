package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.UNCHANGED_HEALTH_IS_NOT_WRITTEN;
import static io.github.csihealth.testkit.contract.ContractRule.WATCHES_ARE_RESUMED;
import static io.github.csihealth.testkit.contract.ControllerBug.ALWAYS_WRITES;
import static io.github.csihealth.testkit.contract.ControllerBug.NEVER_CLEARS;
import static io.github.csihealth.testkit.contract.ControllerBug.NEVER_WRITES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.opentest4j.TestAbortedException;

/** Which test of {@link ControllerContract} fails for a bug, and which tests are skipped. */
@Tag("slow")
class ContractBlameTest {

  private final ContractOptions options = new ContractOptions().seed(1);
  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  @ParameterizedTest
  @CsvSource({
    "ALWAYS_WRITES, CLEARS_AT_ONCE",
    "ALWAYS_WRITES, RESETS_TIME",
    "KEEPS_TIME, DROPS_UNKNOWN",
    "JOINS_BY_NAME, JOINS_BY_VOLUME_NAME",
    "NEVER_CLEARS, GIVES_UP_ON_429"
  })
  void oneBugDoesNotHideAnother(ControllerBug one, ControllerBug other) throws Exception {
    contract.openBroken(one, other);
    contract.assertViolates(one.rule);
    contract.assertViolates(other.rule);
  }

  @Test
  void aViolationFoundAfterTheTestOfItsRuleFailsAnotherTestAtTheEnd() throws Exception {
    Set<String> selected =
        Set.of("REPORTS_ARE_STORED", "UNCHANGED_HEALTH_IS_NOT_WRITTEN, found by a later test");

    Map<String, Throwable> failures =
        ContractFixture.runTests(new BrokenContract(ALWAYS_WRITES), selected::contains).failures();

    assertThat(failures).containsOnlyKeys("UNCHANGED_HEALTH_IS_NOT_WRITTEN, found by a later test");
    assertThat(failures.values()).hasOnlyElementsOfType(AssertionError.class);
  }

  @ParameterizedTest
  @CsvSource({
    // bug, a rule that the bug does not break
    "ALWAYS_WRITES, REPORTS_ARE_STORED",
    "ALWAYS_WRITES, ORDER_IS_NO_CHANGE",
    "JOINS_BY_NAME, FAILED_READS_ARE_RETRIED",
    "CLEARS_AT_ONCE, FAILED_RPCS_CLEAR_NOTHING",
    "STOPS_AT_EMPTY_PAGE, FAILED_RPCS_CLEAR_NOTHING",
    "NEVER_CLEARS, FAILED_WRITES_ARE_RETRIED"
  })
  void aTestThatRunsIntoAnotherRuleIsSkippedAndNamesIt(ControllerBug bug, ContractRule tested)
      throws Exception {
    contract.openBroken(bug);
    assertSkippedBecauseOf(() -> contract.check(tested), bug.rule);
    contract.assertViolates(bug.rule);
    assertSkippedBecauseOf(contract::checkRandomHistories, bug.rule);
    contract.assertNoViolationIsUnreported();
  }

  @Test
  void aTestThatRunsIntoADisabledRuleIsSkipped() throws Exception {
    contract.openBroken(ALWAYS_WRITES);
    options.disable(UNCHANGED_HEALTH_IS_NOT_WRITTEN);
    assertSkippedBecauseOf(
        () -> contract.check(REPORTS_ARE_STORED), UNCHANGED_HEALTH_IS_NOT_WRITTEN);
    contract.assertNoViolationIsUnreported();
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "OTHER_FIELDS_ARE_KEPT",
        "ALL_PAGES_ARE_READ",
        "UNKNOWN_STATUSES_ARE_TOLERATED",
        "DROPPED_WRITES_SLOW_DOWN",
        "WATCHES_ARE_RESUMED",
        "LATE_BINDINGS_ARE_FOLLOWED"
      })
  void aControllerThatCannotWorkFailsWhicheverTestRunsFirst(ContractRule tested) throws Exception {
    contract.openBroken(NEVER_WRITES);

    assertThatThrownBy(() -> contract.check(tested))
        .hasMessageStartingWith("REPORTS_ARE_STORED is violated");
  }

  @Test
  void aWriteThatNeverArrivesIsNotBlamedOnAPause() throws Exception {
    contract.openBroken(NEVER_CLEARS);
    assertThatThrownBy(() -> contract.check(NEVER_CLEARS.rule))
        .hasMessageStartingWith(NEVER_CLEARS.rule + " is violated")
        .hasMessageNotContaining("pause");
    contract.assertNoViolationIsUnreported();
  }

  @Test
  void aRuleAboutRequestsThatTheControllerNeverMakesIsSkipped() throws Exception {
    contract.open(env -> PlainController.listing(env).stepped());
    contract.assertSkips(WATCHES_ARE_RESUMED);
  }

  private static void assertSkippedBecauseOf(ThrowingCallable test, ContractRule violated) {
    assertThatThrownBy(test)
        .isInstanceOf(TestAbortedException.class)
        .hasMessageStartingWith("it depends on the rule " + violated);
  }
}
