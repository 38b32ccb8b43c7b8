package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.TestOutcomes;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.engine.discovery.DiscoverySelectors;
import org.junit.platform.launcher.EngineFilter;
import org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.opentest4j.AssertionFailedError;
import org.opentest4j.TestAbortedException;

@Timeout(600)
class DriverConformanceTestTest {

  @AutoClose private final FakeDriver fake = FakeDriver.start();

  private final DriverConformanceTest tests =
      new DriverConformanceTest() {
        @Override
        protected DriverConformance driver() {
          return DriverConformance.of(fake.channel()).volumes(List.of("vol-1"));
        }
      };

  @Test
  void theVerdictOfARuleIsTheOutcomeOfItsTest() throws Exception {
    fake.named("not a domain name")
        .controllerCapabilities(ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH)
        .nodeCapabilities()
        .setHealth("vol-1", entry(VolumeHealthErrorType.DEGRADED, "AllGood", ""));
    var published = new HashMap<String, String>();

    TestOutcomes outcomes = TestOutcomes.run(tests.rules(published::putAll));

    assertThat(outcomes.passed().size() + outcomes.notPassed().size())
        .isEqualTo(DriverConformance.rules().size());
    assertThat(outcomes.passed()).contains("ControllerGetVolumeHealth answers");
    assertThat(outcomes.notPassed().get("GetPluginInfo answers with a domain name"))
        .isInstanceOf(AssertionFailedError.class)
        .hasMessageContaining("not a domain name");
    assertThat(outcomes.notPassed().get("ControllerGetVolumeHealth reports a fault"))
        .isInstanceOf(AssertionFailedError.class)
        .hasMessageContaining("withoutFaults()");
    assertThat(outcomes.notPassed().get("ControllerListVolumeHealth answers"))
        .isInstanceOf(TestAbortedException.class)
        .hasMessageContaining("SKIPPED: the driver does not offer");
    // An optional rule that is broken passes, and publishes its warning.
    String optional = "ControllerGetVolumeHealth reports no conditions of a healthy volume";
    assertThat(outcomes.passed()).contains(optional);
    assertThat(published).containsOnlyKeys(optional);
  }

  @ParameterizedTest
  @CsvSource({
    // verdict, outcome, outcome if warnings fail
    "PASS, passed, passed",
    "WARN, passed, failed",
    "FAIL, failed, failed",
    "INCONCLUSIVE, failed, failed",
    "SKIPPED, aborted, aborted",
    "NOT_CHECKED, aborted, aborted",
    "NOT_ENABLED, aborted, aborted"
  })
  void aTestFailsForTheSameVerdictsAsTheCommand(Verdict verdict, String lenient, String strict) {
    assertThat(outcomeOf(verdict, /* isStrict= */ false)).isEqualTo(lenient);
    assertThat(outcomeOf(verdict, /* isStrict= */ true)).isEqualTo(strict);
    assertThat(verdict.fails(/* failsOnWarning= */ false)).isEqualTo(lenient.equals("failed"));
    assertThat(verdict.fails(/* failsOnWarning= */ true)).isEqualTo(strict.equals("failed"));
  }

  private String outcomeOf(Verdict verdict, boolean isStrict) {
    var test =
        new DriverConformanceTest() {
          @Override
          protected DriverConformance driver() {
            return DriverConformance.of(fake.channel());
          }

          @Override
          protected boolean failsOnWarning(RuleResult warning) {
            return isStrict;
          }
        };
    var result = new RuleResult("a rule", "CSI", verdict, /* detail= */ "", Duration.ZERO);
    Throwable thrown = catchThrowable(() -> test.report(result, entries -> {}));
    if (thrown == null) {
      return "passed";
    }
    return thrown instanceof TestAbortedException ? "aborted" : "failed";
  }

  @Test
  void adviceIsPublishedAndItsTestPasses() {
    var published = new HashMap<String, String>();

    tests.report(
        new RuleResult("a rule", "CSI", Verdict.PASS, "Set it.", Duration.ZERO), published::putAll);

    assertThat(published).containsEntry("a rule", "Set it.");
  }

  @Test
  void aRuleThatIsNotCheckedIsAbortedEvenIfWarningsFail() throws Exception {
    try (var driver = new VolumeDriver()) {
      driver.fake.answer(
          CsiMethods.NODE_GET_VOLUME_HEALTH,
          request ->
              NodeGetVolumeHealthResponse.newBuilder()
                  .setVolumeHealth(FakeDriver.health(request.getVolumeId()))
                  .build());
      var strict =
          new DriverConformanceTest() {
            @Override
            protected DriverConformance driver() {
              return driver.conformance(driver.fake.channel());
            }

            @Override
            protected boolean failsOnWarning(RuleResult warning) {
              return true;
            }
          };
      String rule = "NodeGetVolumeHealth reports no conditions after a recovery";

      TestOutcomes outcomes =
          TestOutcomes.run(
              strict.rules(entries -> {}).filter(test -> test.getDisplayName().equals(rule)));

      assertThat(outcomes.notPassed().get(rule))
          .isInstanceOf(TestAbortedException.class)
          .hasMessageContaining("NOT_CHECKED: only Controller");
    }
  }

  @Test
  void aSuiteThatCannotCheckTheDriverFails() throws Exception {
    assertThat(TestOutcomes.run(tests.rules(entries -> {})).failures().values())
        .as("the volume does not exist")
        .anyMatch(outcome ->
            outcome instanceof AssertionFailedError
                && outcome.getMessage().contains("no volume vol-1"));
    fake.stop();
    TestOutcomes withoutADriver = TestOutcomes.run(tests.rules(entries -> {}));
    assertThat(withoutADriver.passed()).isEmpty();
    assertThat(withoutADriver.notPassed().values())
        .isNotEmpty()
        .allMatch(AssertionFailedError.class::isInstance);
  }

  /** Its rules share volumes, and JUnit is told to run them concurrently. */
  static class Concurrent extends DriverConformanceTest {
    @AutoClose private final VolumeDriver driver = new VolumeDriver();

    @Override
    protected DriverConformance driver() {
      driver.fake.healthy("a").healthy("b").healthy("c");
      return DriverConformance.of(driver.fake.channel())
          .volumes(List.of("a", "b", "c"))
          .faults(driver);
    }
  }

  @Test
  void itPassesUnderParallelExecution() {
    var summary = new SummaryGeneratingListener();
    String prefix = "junit.jupiter.execution.parallel.";
    LauncherFactory.create()
        .execute(
            LauncherDiscoveryRequestBuilder.request()
                .selectors(DiscoverySelectors.selectClass(Concurrent.class))
                .filters(EngineFilter.includeEngines("junit-jupiter"))
                .configurationParameter(prefix + "enabled", "true")
                .configurationParameter(prefix + "mode.default", "concurrent")
                .configurationParameter(prefix + "config.strategy", "fixed")
                .configurationParameter(prefix + "config.fixed.parallelism", "4")
                .build(),
            summary);
    assertThat(summary.getSummary().getTestsSucceededCount())
        .isEqualTo(DriverConformance.rules().size() - DeletionRules.RULES.size());
  }
}
