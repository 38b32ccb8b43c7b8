package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.API_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.DRIVER_OUTAGES_ARE_SURVIVED;
import static io.github.csihealth.testkit.contract.ContractRule.RECOVERY_CLEARS_CONDITIONS;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_NOT_DELAYED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_REPLACE_CONDITIONS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.testkit.contract.PlainController.Bug;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.opentest4j.TestAbortedException;

/** An enabled rule that disabled ones keep from being checked causes a warning. */
@Isolated("It captures System.err.")
class DisabledRulesTest {
  private final PrintStream original = System.err;
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();
  private final ContractOptions options = new ContractOptions().disable(ContractRule.values());

  @BeforeEach
  void capture() {
    System.setErr(new PrintStream(printed, true, UTF_8));
  }

  @AfterEach
  void restore() {
    System.setErr(original);
  }

  private void check(ContractRule rule, Bug... bugs) throws Exception {
    var contract =
        new ControllerContract() {
          @Override
          protected ControllerUnderTest start(ContractEnvironment env) {
            return PlainController.stepped(env, Set.of(bugs), false);
          }
        };
    var session = new ContractSession(contract, options);
    try {
      session.check(rule);
    } finally {
      session.close();
    }
  }

  private void assertIsSkipped(ContractRule rule, Bug... bugs) {
    assertThatThrownBy(() -> check(rule, bugs)).isInstanceOf(TestAbortedException.class);
  }

  private String warnings() {
    return printed.toString(UTF_8);
  }

  @Test
  void aRuleAboutOutagesNamesTheRulesAboutItsFaults() {
    options.enable(DRIVER_OUTAGES_ARE_SURVIVED, API_OUTAGES_ARE_SURVIVED);

    assertIsSkipped(DRIVER_OUTAGES_ARE_SURVIVED);
    assertIsSkipped(API_OUTAGES_ARE_SURVIVED);

    assertThat(warnings().lines())
        .satisfiesExactly(
            line ->
                assertThat(line)
                    .startsWith("WARNING: the enabled rule DRIVER_OUTAGES_ARE_SURVIVED was not")
                    .contains("FAILED_RPCS_CLEAR_NOTHING")
                    .doesNotContain("FAILED_WRITES_ARE_RETRIED"),
            line -> assertThat(line).contains("API_OUTAGES", "FAILED_WRITES_ARE_RETRIED"));
  }

  @Test
  void aRuleThatRunsIntoADisabledOneNamesIt() {
    options.enable(REPORTS_REPLACE_CONDITIONS);

    assertIsSkipped(REPORTS_REPLACE_CONDITIONS, Bug.KEEPS_TIME);

    assertThat(warnings()).contains("REPORTS_REPLACE_CONDITIONS", "[TRANSITIONS_MOVE_THE_TIME]");
  }

  @Test
  void theRuleAboutDelaysNeedsARuleThatRequiresAWrite() throws Exception {
    options.enable(REPORTS_ARE_NOT_DELAYED);

    check(REPORTS_ARE_NOT_DELAYED);

    assertThat(warnings()).contains(REPORTS_ARE_STORED.name(), RECOVERY_CLEARS_CONDITIONS.name());
  }

  @Test
  void otherSkipsAndCheckedRulesCauseNoWarning() throws Exception {
    options.enable(REPORTS_ARE_STORED, REPORTS_ARE_NOT_DELAYED);
    options.enable(REPORTS_REPLACE_CONDITIONS, Bug.KEEPS_TIME.rule);

    check(REPORTS_ARE_NOT_DELAYED);
    assertIsSkipped(DRIVER_OUTAGES_ARE_SURVIVED);
    assertIsSkipped(REPORTS_REPLACE_CONDITIONS, Bug.KEEPS_TIME);

    assertThat(warnings()).isEmpty();
  }
}
