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

  private static final String OFFERS =
      "Health calls are implemented if and only if they are offered";
  private static final String STORAGE_FAULT = "NodeGetStorageHealth reports a fault";

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final DriverConformance conformance = driver.conformance(driver.fake.channel());

  @Test
  void withTooFewVolumesSomeRulesAreInconclusive() {
    driver.fake.healthy("a");
    var results = rulesByVerdict(conformance.volumes(List.of("a")).run());
    assertThat(results).containsOnlyKeys(Verdict.PASS, Verdict.INCONCLUSIVE, Verdict.NOT_ENABLED);
    assertThat(results.get(Verdict.NOT_ENABLED))
        .allMatch(rule -> rule.endsWith(Rules.SHOWS_A_DELETION));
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

    assertThat(results).containsOnlyKeys(Verdict.PASS, Verdict.SKIPPED, Verdict.INCONCLUSIVE);
    assertThat(results.get(Verdict.PASS))
        .containsExactly("GetPluginInfo answers with a domain name");
  }

  @Test
  void aDriverWithoutHealthIsInconclusiveWithOrWithoutFaults() {
    driver
        .fake
        .controllerCapabilities(ControllerServiceCapability.RPC.Type.CREATE_DELETE_VOLUME)
        .nodeCapabilities();

    assertThat(rulesByVerdict(conformance.run()).get(Verdict.INCONCLUSIVE)).containsExactly(OFFERS);
    assertThat(rulesByVerdict(conformance.withoutFaults().run()).get(Verdict.INCONCLUSIVE))
        .containsExactly(OFFERS);
  }

  @Test
  void aRunWithoutFaultsPassesOnRequest() {
    assertThat(rulesByVerdict(conformance.withoutFaults().run()))
        .containsOnlyKeys(Verdict.PASS, Verdict.NOT_ENABLED);
    assertThat(conformance.faults(driver).check(Rules.named(STORAGE_FAULT)).verdict())
        .isEqualTo(Verdict.PASS);
  }

  @Test
  void anInjectorMayLackStorageFaultsOnlyIfTheDriverReportsVolumes() {
    conformance.faults(new FaultInjector() {});
    assertThat(conformance.check(Rules.named(STORAGE_FAULT)).verdict())
        .isEqualTo(Verdict.NOT_ENABLED);
    assertThat(
            conformance.check(Rules.named("ControllerGetVolumeHealth reports a fault")).verdict())
        .isEqualTo(Verdict.INCONCLUSIVE);

    driver.limitToStorage();
    assertThat(conformance.check(Rules.named(STORAGE_FAULT)).verdict())
        .isEqualTo(Verdict.INCONCLUSIVE);
  }

  @Test
  void requiredVolumeConditionsMustBeOffered() {
    RuleResult result = conformance.volumeConditions().check(Rules.named(OFFERS));

    assertThat(result.verdict()).isEqualTo(Verdict.INCONCLUSIVE);
    assertThat(result.detail()).contains("VOLUME_CONDITION");
  }

  @Test
  void legacyRulesRunUnaskedOnlyIfTheyMayBeAllThereIsToCheck() {
    driver.fake.playVolumeConditions();
    assertThat(conformance.selectedRules())
        .as("beside the node's health")
        .doesNotContainAnyElementsOf(LegacyRules.RULES);

    driver.fake.nodeCapabilities();
    assertThat(conformance.selectedRules()).containsAll(LegacyRules.RULES);
    assertThat(conformance.check(Rules.named(OFFERS)).verdict()).isEqualTo(Verdict.PASS);

    driver.fake.stop();
    assertThat(conformance.selectedRules())
        .as("unknown capabilities")
        .containsAll(LegacyRules.RULES);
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
