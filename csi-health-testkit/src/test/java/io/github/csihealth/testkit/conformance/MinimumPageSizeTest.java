package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Status;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A driver may pass on the minimum page size of its cloud API. */
@Timeout(600)
class MinimumPageSizeTest {

  @AutoClose private final VolumeDriver driver = new VolumeDriver();

  private List<RuleResult> notPassed(List<Rule> rules, ClientInterceptor... lies) {
    var conformance = driver.conformance(ClientInterceptors.intercept(driver.fake.channel(), lies));
    return rules.stream()
        .map(conformance::check)
        .filter(result -> result.verdict() != Verdict.PASS)
        .toList();
  }

  private static ClientInterceptor rejectingPagesBelow(int minimum, Status.Code code) {
    return Lie.about(
        CsiMethods.LIST_VOLUME_HEALTH,
        (request, good) -> {
          rejectBelow(minimum, request.getMaxEntries(), code);
          return good.apply(request);
        });
  }

  private static void rejectBelow(int minimum, int maxEntries, Status.Code code) {
    if (maxEntries > 0 && maxEntries < minimum) {
      throw code.toStatus().asRuntimeException();
    }
  }

  private void addSixFaultyVolumes() {
    for (int i = 0; i < 6; i++) {
      driver.degradeVolume("other-" + i);
    }
  }

  @ParameterizedTest
  @CsvSource({"5, INVALID_ARGUMENT", "100, OUT_OF_RANGE"})
  void onlyTheRulesThatNeedASecondPageWarn(int minimum, Status.Code code) {
    List<Rule> all = driver.conformance(driver.fake.channel()).selectedRules().toList();

    List<RuleResult> results = notPassed(all, rejectingPagesBelow(minimum, code));

    assertThat(results)
        .extracting(RuleResult::rule)
        .containsExactlyInAnyOrder(
            "ControllerListVolumeHealth has at most max_entries on a page",
            "ControllerListVolumeHealth lists the same volumes with any max_entries",
            "ControllerListVolumeHealth has tokens of at most 128 bytes",
            ListRules.OLD_TOKEN.name());
    assertThat(results)
        .allMatch(result -> result.verdict() == Verdict.NOT_CHECKED)
        .allMatch(result -> result.detail().endsWith("fits on a page of " + minimum));
  }

  @Test
  void withEnoughVolumesPagingIsChecked() {
    addSixFaultyVolumes(); // The rule degrades two more, so the list has eight entries.
    var minimum = rejectingPagesBelow(5, Status.Code.INVALID_ARGUMENT);
    // It turns a positive max_entries into 0, which means no limit.
    var ignoresTheLimit =
        Lie.about(
            CsiMethods.LIST_VOLUME_HEALTH,
            (request, good) ->
                good.apply(
                    request.toBuilder()
                        .setMaxEntries(Math.min(0, request.getMaxEntries()))
                        .build()));

    assertThat(notPassed(ListRules.RULES, minimum)).isEmpty();
    assertThat(notPassed(ListRules.RULES, ignoresTheLimit, minimum))
        .filteredOn(result -> result.verdict() == Verdict.FAIL)
        .extracting(RuleResult::detail)
        .containsExactly("with max_entries 5, a page has 8 entries");
  }

  @ParameterizedTest
  @CsvSource({
    "101, INVALID_ARGUMENT", // The suite accepts a minimum of up to 100.
    "5, INTERNAL"
  })
  void otherFailuresOfSmallPagesAreNotExcused(int minimum, Status.Code code) {
    assertThat(notPassed(ListRules.RULES, rejectingPagesBelow(minimum, code)))
        .extracting(RuleResult::verdict)
        .containsOnly(Verdict.INCONCLUSIVE);
  }

  @Test
  void theListOfCsiV112MayHaveAMinimumToo() {
    driver
        .fake
        .playVolumeConditions()
        .nodeCapabilities()
        .controllerCapabilities(
            RPC.Type.CREATE_DELETE_VOLUME, RPC.Type.GET_VOLUME, RPC.Type.LIST_VOLUMES);
    var minimum =
        Lie.about(
            CsiMethods.LIST_VOLUMES,
            (request, good) -> {
              rejectBelow(5, request.getMaxEntries(), Status.Code.INVALID_ARGUMENT);
              return good.apply(request);
            });
    List<Rule> ofList =
        LegacyRules.RULES.stream().filter(rule -> rule.name().startsWith("ListVolumes")).toList();

    assertThat(notPassed(ofList, minimum))
        .extracting(RuleResult::verdict)
        .containsExactly(Verdict.NOT_CHECKED, Verdict.NOT_CHECKED);
  }
}
