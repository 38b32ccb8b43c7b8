package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.Verdicts.rulesByVerdict;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A rule that could not be tried never passes. */
@Timeout(600)
class UncheckedRulesTest {

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final DriverConformance conformance = driver.conformance(driver.fake.channel());

  @Test
  void withTooFewVolumesSomeRulesAreInconclusive() {
    driver.fake.healthy("a");
    var results = rulesByVerdict(conformance.volumes(List.of("a")).run());
    assertThat(results).containsOnlyKeys(Verdict.PASS, Verdict.INCONCLUSIVE);
    assertThat(results.get(Verdict.INCONCLUSIVE))
        .contains("ControllerListVolumeHealth has at most max_entries on a page");
  }

  @Test
  void withoutAFaultInjectorNoRuleAboutFaultsPasses() {
    var results = rulesByVerdict(DriverConformance.of(driver.fake.channel()).run());
    assertThat(results).containsOnlyKeys(Verdict.PASS, Verdict.INCONCLUSIVE);
    assertThat(results.get(Verdict.PASS)).noneMatch(rule -> rule.contains("reports a"));
  }

  @Test
  void rulesAboutWhatIsNotOfferedAreSkipped() {
    driver
        .fake
        .controllerCapabilities(ControllerServiceCapability.RPC.Type.CREATE_DELETE_VOLUME)
        .nodeCapabilities();

    var results = rulesByVerdict(DriverConformance.of(driver.fake.channel()).run());

    assertThat(results).containsOnlyKeys(Verdict.PASS, Verdict.SKIPPED);
    assertThat(results.get(Verdict.PASS))
        .containsExactlyInAnyOrder(
            "GetPluginInfo answers with a domain name",
            "Health calls are implemented if and only if they are offered");
  }

  @Test
  void anInjectorForADriverWithoutHealthCausesAWarning() {
    driver
        .fake
        .controllerCapabilities(ControllerServiceCapability.RPC.Type.CREATE_DELETE_VOLUME)
        .nodeCapabilities();

    assertThat(rulesByVerdict(conformance.run()).get(Verdict.WARN))
        .containsExactly("Health calls are implemented if and only if they are offered");
  }

  @Test
  void anEmptyListPassesNoRuleAboutEntries() {
    driver.fake.answer(CsiMethods.LIST_VOLUME_HEALTH, request -> FakeDriver.page(""));
    var results = rulesByVerdict(conformance.run());
    assertThat(results.get(Verdict.FAIL)).contains("ControllerListVolumeHealth reports a fault");
    assertThat(results.get(Verdict.PASS).stream().filter(rule -> rule.startsWith("ControllerList")))
        .containsExactlyInAnyOrder(
            "ControllerListVolumeHealth is offered only together with ControllerGetVolumeHealth",
            "ControllerListVolumeHealth answers");
  }

  @Test
  void aDriverThatIsNotThereIsInconclusive() {
    driver.fake.stop();
    assertThat(rulesByVerdict(conformance.run())).containsOnlyKeys(Verdict.INCONCLUSIVE);
  }
}
