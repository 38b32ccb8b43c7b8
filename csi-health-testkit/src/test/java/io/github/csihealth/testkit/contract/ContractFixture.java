package io.github.csihealth.testkit.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.testkit.TestOutcomes;
import java.util.function.Predicate;
import org.opentest4j.TestAbortedException;

/**
 * Runs single tests of {@link ControllerContract} on a controller. Hold it with {@code @AutoClose}.
 */
final class ContractFixture {

  /** Starts the controller, which the contract may do several times. */
  interface Starter {
    ControllerUnderTest start(ContractEnvironment env) throws Exception;
  }

  private final ContractOptions options;
  private ContractSession session;

  ContractFixture(ContractOptions options) {
    this.options = options;
  }

  /** Runs the selected tests of a contract with its own options, as JUnit does. */
  static TestOutcomes runTests(ControllerContract contract, Predicate<String> isSelected)
      throws Exception {
    try {
      return TestOutcomes.run(
          contract.contract().filter(test -> isSelected.test(test.getDisplayName())));
    } finally {
      contract.closeContract();
    }
  }

  /** Opens a session for a controller, and closes the previous one. */
  void open(Starter starter) throws Exception {
    close();
    var contract =
        new ControllerContract() {
          @Override
          protected ControllerUnderTest start(ContractEnvironment env) throws Exception {
            return starter.start(env);
          }
        };
    session = new ContractSession(contract, options);
  }

  /** Opens a session for a {@link PlainController} with these bugs, and enables their rules. */
  void openBroken(ControllerBug... bugs) throws Exception {
    var contract = new BrokenContract(bugs);
    contract.configure(options);
    open(contract::start);
  }

  /** Runs the test of a rule. It throws if that test fails or is skipped. */
  void check(ContractRule rule) throws Exception {
    session.check(rule);
  }

  void checkRandomHistories() throws Exception {
    session.checkRandomHistories();
  }

  /** Also fails if a test is skipped, which would otherwise just skip the calling test. */
  void assertPasses(ContractRule... rules) {
    for (ContractRule rule : rules) {
      assertThatCode(() -> check(rule)).doesNotThrowAnyException();
    }
  }

  void assertPassesRandomHistories() {
    assertThatCode(this::checkRandomHistories).doesNotThrowAnyException();
  }

  void assertViolates(ContractRule rule) {
    assertThatThrownBy(() -> check(rule))
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith(rule + " is violated (" + rule.source());
  }

  void assertSkips(ContractRule rule) {
    assertThatThrownBy(() -> check(rule)).isInstanceOf(TestAbortedException.class);
  }

  /** Asserts that no violation is left for an extra test at the end of the contract. */
  void assertNoViolationIsUnreported() {
    assertThat(session.unreportedRules()).isEmpty();
  }

  void close() throws Exception {
    if (session != null) {
      session.close();
      session = null;
    }
  }
}
