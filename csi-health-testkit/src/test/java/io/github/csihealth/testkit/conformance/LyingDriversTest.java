package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.BackendFixture.RPCS;
import static io.github.csihealth.testkit.conformance.Rules.KEEPS_VOLUMES_APART;
import static io.github.csihealth.testkit.conformance.Rules.REPORTS_AN_EARLIER_FAULT;
import static io.github.csihealth.testkit.conformance.Verdict.FAIL;
import static io.github.csihealth.testkit.conformance.Verdicts.assertVerdict;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.conformance.BackendFixture.Source;
import io.github.csihealth.testkit.support.DynamicTestTimeout;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** The suite finds each way to misreport a change, on each RPC. */
@Timeout(600)
@ExtendWith(DynamicTestTimeout.class)
class LyingDriversTest {

  @AutoClose private final BackendFixture fixture = new BackendFixture();

  @TestFactory
  @Execution(ExecutionMode.SAME_THREAD)
  List<DynamicTest> eachBugFailsOnEachRpc() {
    var tests = new ArrayList<DynamicTest>();
    for (HealthView rpc : RPCS) {
      for (DriverBug bug : DriverBug.values()) {
        boolean rpcLacksTheRule =
            rpc.call() == HealthCall.STORAGE && bug.rule.equals(KEEPS_VOLUMES_APART);
        if (!rpcLacksTheRule) {
          tests.add(DynamicTest.dynamicTest(rpc + " " + bug, () -> assertIsFound(rpc, bug)));
        }
      }
    }
    return tests;
  }

  private void assertIsFound(HealthView rpc, DriverBug bug) {
    var suite = fixture.suite(rpc, new FakeBackend(), bug.newSource());
    suite.overrideRecoveryTime(bug.recoveryTime);

    assertVerdict(suite.check(Rules.of(rpc, bug.rule)), bug.verdict);
  }

  @Test
  void theFirstPollIsNoBaseline() {
    for (HealthView rpc : RPCS) {
      Rule rule = Rules.of(rpc, REPORTS_AN_EARLIER_FAULT);
      // The suite calls Get to check that given volumes exist, which would use up the first poll.
      // So for Get, let it create the volumes.
      var suite =
          rpc.equals(new CurrentView(HealthCall.GET))
              ? fixture.suiteThatCreatesVolumes(rpc, ignoringFaultsUntilOnceHealthy())
              : fixture.suite(rpc, new FakeBackend(), ignoringFaultsUntilOnceHealthy());
      suite.volumeConditions(); // Enables the rules for CSI v1.12 too.
      // Run the earlier rules that may call the RPC, to show that none uses up the first poll.
      suite
          .selectedRules()
          .takeWhile(earlier -> !earlier.name().equals(rule.name()))
          .filter(earlier -> earlier.name().matches("(Health calls|" + rpc + ") .*"))
          .forEach(suite::check);

      RuleResult result = suite.check(rule);

      assertVerdict(result, FAIL);
      assertThat(result.detail()).startsWith("after a fault that preceded the first poll");
    }
  }

  private static Source ignoringFaultsUntilOnceHealthy() {
    var seenHealthy = new HashSet<String>();
    return (backend, id) -> {
      if (!backend.read(id)) {
        seenHealthy.add(id);
      }
      return backend.read(id) && seenHealthy.contains(id);
    };
  }
}
