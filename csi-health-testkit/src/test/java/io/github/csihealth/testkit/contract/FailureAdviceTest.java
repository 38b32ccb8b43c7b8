package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ControllerBug.APPLIES;
import static io.github.csihealth.testkit.contract.ControllerBug.CLEARS_AT_ONCE;
import static io.github.csihealth.testkit.contract.ControllerBug.CLEARS_WHAT_A_VENDOR_OMITS;
import static io.github.csihealth.testkit.contract.ControllerBug.NEVER_WRITES;
import static io.github.csihealth.testkit.contract.ControllerBug.ONLY_LISTS;
import static io.github.csihealth.testkit.contract.ControllerBug.PATCHES_STRATEGICALLY;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A failure of {@link ControllerContract} says what is wrong, and how to fix it. */
@Tag("slow")
class FailureAdviceTest {

  /** "Lists may omit a healthy volume" suits only a recovery that was never written. */
  private static final String ADVICE_ON_A_MISSED_RECOVERY = "Lists may omit";

  private final ContractOptions options = new ContractOptions().seed(1);
  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  @ParameterizedTest
  @CsvSource({
    // bug, advice
    "JOINS_BOUND_PVS_BY_NAME, Compare the PV's spec.claimRef.uid",
    "JOINS_BY_VOLUME_NAME, 'but must have no conditions, because its PV is bound to another UID'",
    "IGNORES_DRIVER, because its PV belongs to another driver",
    "CONFIRMS_AN_ABSENCE_BY_NOT_FOUND, After a failed call",
    "USES_PARTIAL_LIST_OF_A_RETRY, After a failed call",
    "CLEARS_AT_ONCE, only after a second list",
    // The failure describes each list in a line, such as "- skips a, names b, names c".
    "TRUSTS_A_LIST_WITH_ENTRIES, - skips a",
    "ALWAYS_WRITES, Last write: PATCH",
    "SKIPS_TERMINATING_PVCS, The PVC is Terminating",
    "DROPS_A_VOLUME_AFTER_15_FAILED_GETS, Retry without a limit on attempts",
    "RETRIES_AN_OLD_PATCH, Compute each retry from the latest report"
  })
  void aFailureSaysWhatToFix(ControllerBug bug, String advice) throws Exception {
    contract.openBroken(bug);
    assertThatThrownBy(() -> contract.check(bug.rule))
        .hasMessageContaining(advice)
        .hasMessageNotContaining(ADVICE_ON_A_MISSED_RECOVERY);
  }

  @Test
  void aStrategicMergePatchFailsWithItsEffectAndItsFix() throws Exception {
    contract.openBroken(PATCHES_STRATEGICALLY);
    assertThatThrownBy(() -> contract.check(PATCHES_STRATEGICALLY.rule))
        .hasMessageContainingAll("stores [Inaccessible/PathDown", "Use a JSON merge patch")
        .hasMessageNotContaining("rejected");
  }

  @Test
  void serverSideApplyFailsWithItsCauseAndItsFix() throws Exception {
    contract.openBroken(APPLIES);
    assertThatThrownBy(() -> contract.check(APPLIES.rule))
        .hasMessageContainingAll("another field manager has stored", "Use a JSON merge patch");
  }

  @Test
  void aControllerThatPollsIsNotToldThatItDoesNot() throws Exception {
    contract.openBroken(ONLY_LISTS);
    assertThatThrownBy(() -> contract.check(ONLY_LISTS.rule))
        .hasMessageContaining(
            "It calls ControllerListVolumeHealth, which the driver does not offer")
        .hasMessageNotContaining("never polled");
    contract.assertPasses(REPORTS_ARE_STORED);
  }

  @Test
  void aVendorApiWithoutItsConditionsGetsAHint() throws Exception {
    contract.openBroken(NEVER_WRITES, CLEARS_WHAT_A_VENDOR_OMITS); // The latter polls that API.

    assertThatThrownBy(() -> contract.check(REPORTS_ARE_STORED))
        .hasMessageContaining("options.conditions");
  }

  @Test
  void aVendorApiWithItsConditionsGetsNoHint() throws Exception {
    int maxPerReport = 1;
    var defaults = options.conditions; // Any will do, as long as the user has set them.
    options.conditions(maxPerReport, defaults.get(0), defaults.get(1));
    contract.openBroken(NEVER_WRITES, CLEARS_WHAT_A_VENDOR_OMITS);

    assertThatThrownBy(() -> contract.check(REPORTS_ARE_STORED))
        .hasMessageNotContaining("options.conditions");
  }

  @Test
  void aControllerThatPollsCsiGetsNoHintAboutConditions() throws Exception {
    contract.openBroken(NEVER_WRITES, CLEARS_AT_ONCE); // Neither bug uses the vendor API.

    assertThatThrownBy(() -> contract.check(REPORTS_ARE_STORED))
        .hasMessageNotContaining("options.conditions");
  }

  @Test
  void harmlessRejectionsAreLeftOut() throws Exception {
    String lease = "/apis/coordination.k8s.io/v1/namespaces/a/leases/b";
    String reviews = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
    contract.open(env -> {
      ApiRequests.get(env, lease);
      ApiRequests.send(env, "POST", reviews, "application/json", "{}");
      ApiRequests.get(env, "/api/v1/pvcs"); // All three are rejected. Only this is a mistake.
      return PlainController.listing(env, NEVER_WRITES).stepped();
    });
    assertThatThrownBy(() -> contract.check(NEVER_WRITES.rule))
        .hasMessageContaining("GET /api/v1/pvcs -> 404")
        .hasMessageNotContainingAny(lease, reviews);
  }
}
