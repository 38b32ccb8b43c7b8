package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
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

    Map<String, Optional<Throwable>> outcomes =
        tests
            .rules(published::putAll)
            .collect(
                Collectors.toMap(
                    test -> test.getDisplayName(),
                    test -> Optional.ofNullable(catchThrowable(test.getExecutable()::execute))));

    assertThat(outcomes).hasSameSizeAs(DriverConformance.rules());
    assertThat(outcomes.get("ControllerGetVolumeHealth answers")).isEmpty();
    assertThat(outcomes.get("GetPluginInfo answers with a domain name").orElseThrow())
        .isInstanceOf(AssertionFailedError.class)
        .hasMessageContaining("not a domain name");
    assertThat(outcomes.get("ControllerGetVolumeHealth reports a fault").orElseThrow())
        .isInstanceOf(TestAbortedException.class)
        .hasMessageContaining("INCONCLUSIVE: needs a fault");
    assertThat(outcomes.get("ControllerListVolumeHealth answers").orElseThrow())
        .isInstanceOf(TestAbortedException.class)
        .hasMessageContaining("SKIPPED: the driver does not offer");
    String optional = "ControllerGetVolumeHealth reports no conditions of a healthy volume";
    assertThat(outcomes.get(optional)).isEmpty();
    assertThat(published).containsOnlyKeys(optional);
  }

  @Test
  void aSuiteThatCannotCheckTheDriverFails() throws Exception {
    assertThat(
            tests.rules(entries -> {}).map(test -> catchThrowable(test.getExecutable()::execute)))
        .as("the volume does not exist")
        .anyMatch(
            outcome ->
                outcome instanceof AssertionFailedError
                    && outcome.getMessage().contains("no volume vol-1"));
    fake.stop();
    assertThat(
            tests.rules(entries -> {}).map(test -> catchThrowable(test.getExecutable()::execute)))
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
                .configurationParameters(
                    Map.of(
                        prefix + "enabled",
                        "true",
                        prefix + "mode.default",
                        "concurrent",
                        prefix + "config.strategy",
                        "fixed",
                        prefix + "config.fixed.parallelism",
                        "4"))
                .build(),
            summary);
    assertThat(summary.getSummary().getTestsSucceededCount())
        .isEqualTo(DriverConformance.rules().size());
  }
}
