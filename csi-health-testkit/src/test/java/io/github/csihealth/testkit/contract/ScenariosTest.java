package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.internal.history.Scenarios;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ScenariosTest {

  @ParameterizedTest
  @EnumSource(
      names = {
        "REPORTS_ARE_STORED",
        "RECOVERY_CLEARS_CONDITIONS",
        "TRANSITIONS_MOVE_THE_TIME",
        "ONLY_TRANSITIONS_MOVE_THE_TIME",
        "UNCHANGED_HEALTH_IS_NOT_WRITTEN",
        "FAILED_RPCS_CLEAR_NOTHING",
        "ONE_ABSENCE_IS_NO_RECOVERY",
        "UNKNOWN_IS_NOT_HEALTHY",
        "STORED_HEALTH_IS_THE_BASELINE",
        "REPORTS_REPLACE_CONDITIONS"
      })
  void historiesHaveOnlyTheConditionsThatAVendorCanExpress(ContractRule rule) {
    int maxPerReport = 1;
    for (VolumeHealthStatusType other : List.of(INACCESSIBLE, DEGRADED)) {
      var possible =
          List.of(
              new VolumeHealthCondition(INACCESSIBLE, "Offline", ""),
              new VolumeHealthCondition(other, "Other", ""));

      assertThat(
              Scenarios.of(rule, possible, maxPerReport).stream()
                  .flatMap(history -> history.steps().stream()))
          .allSatisfy(step ->
              assertThat(Conditions.keys(step.report()))
                  .hasSizeLessThanOrEqualTo(maxPerReport)
                  .isSubsetOf(Conditions.keys(possible)));
    }
  }
}
