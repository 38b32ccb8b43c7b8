package io.github.csihealth.testkit.conformance;

import java.util.stream.Stream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.TestReporter;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * The rules of {@link DriverConformance} as JUnit tests.
 *
 * <pre>{@code
 * class MyDriverTest extends DriverConformanceTest {
 *   @Override
 *   protected DriverConformance driver() {
 *     return DriverConformance.of(channel).faults(myFaults).secrets(mySecrets);
 *   }
 * }
 * }</pre>
 *
 * <p>{@code docs/driver-conformance.md} has a complete one.
 *
 * <p>A test fails if the driver breaks its rule, or if the rule could not be checked, as when the
 * driver is unreachable or no RPC shows an injected fault. It is aborted if the driver lacks the
 * capability, or if you left out what the rule needs, such as a {@link FaultInjector} method. A
 * broken optional rule is published as a report entry, and its test passes. The rules share
 * volumes, so they never run concurrently.
 */
public abstract class DriverConformanceTest {

  /** The driver to test. It is called once, before the first rule. */
  protected abstract DriverConformance driver() throws Exception;

  @TestFactory
  @Execution(ExecutionMode.SAME_THREAD)
  final Stream<DynamicTest> rules(TestReporter reporter) throws Exception {
    DriverConformance driver = driver();
    return driver
        .selectedRules()
        .map(
            rule ->
                DynamicTest.dynamicTest(
                    rule.name(), () -> report(Trial.of(rule, driver), reporter)));
  }

  private static void report(Trial.Outcome outcome, TestReporter reporter) {
    RuleResult result = outcome.result();
    if (outcome.isExcused()) {
      Assumptions.abort(result.verdict() + ": " + result.detail());
    }
    switch (result.verdict()) {
      case PASS, SKIPPED -> {}
      case WARN -> reporter.publishEntry(result.rule(), result.detail());
      case FAIL ->
          Assertions.fail(result.rule() + ": " + result.detail() + " (" + result.source() + ")");
      case INCONCLUSIVE ->
          Assertions.fail(result.rule() + ": this could not be checked: " + result.detail());
    }
  }
}
