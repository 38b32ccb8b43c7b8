package io.github.csihealth.testkit.contract;

import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import java.io.IOException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * JUnit tests of KEP-1432's reconciliation contract for your controller: one for each {@link
 * ContractRule}, and random histories. They observe only RPCs and API requests.
 *
 * <p>A violation fails the test of the rule that it breaks. Other tests that run into it are
 * skipped, and name that rule. If the rule's own test has already passed or been skipped, a second
 * test of that rule fails at the end.
 *
 * <pre>{@code
 * class MyControllerTest extends ControllerContract {
 *   protected ControllerUnderTest start(ContractEnvironment env) {
 *     var controller = new MyController(env.apiServerUrl(), env.driverChannel(), env.clock());
 *     return ControllerUnderTest.stepped(controller::pollOnce);
 *   }
 * }
 * }</pre>
 */
public abstract class ControllerContract {
  private @Nullable ContractSession session;

  /** For subclasses. */
  protected ControllerContract() {}

  /**
   * Starts a new controller, without the state of an earlier one. It is called again for each
   * restart.
   */
  protected abstract ControllerUnderTest start(ContractEnvironment environment) throws Exception;

  /** Override this to change the defaults. */
  protected void configure(ContractOptions options) {}

  @TestFactory
  @Execution(ExecutionMode.SAME_THREAD)
  final Stream<DynamicTest> contract() throws IOException {
    var options = new ContractOptions();
    configure(options);
    var tests = new ContractSession(this, options);
    session = tests;
    Stream<DynamicTest> rules =
        Stream.of(ContractRule.values())
            .filter(rule -> !rule.isOptional() || options.rules.contains(rule))
            .map(rule -> dynamicTest(rule.name(), () -> tests.check(rule)));
    Stream<DynamicTest> random =
        Stream.of(dynamicTest("random histories", tests::checkRandomHistories));
    // The stream is lazy, so these are created after all others have run.
    Stream<DynamicTest> foundLate =
        Stream.of(tests)
            .flatMap(finished -> finished.unreportedRules().stream())
            .map(rule -> dynamicTest(rule + ", found by a later test", () -> tests.check(rule)));
    return Stream.concat(rules, Stream.concat(random, foundLate));
  }

  @AfterEach
  final void closeContract() throws Exception {
    if (session != null) {
      session.close();
      session = null;
    }
  }
}
