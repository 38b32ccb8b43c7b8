package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class ReportRulesTest {

  @Test
  void eachProblemOfTheModelNamesOnlyItsOwnRequirement() {
    VolumeHealthEntry valid = degraded("PathDown");

    assertUnmet("statuses and modes", List.of(valid.toBuilder().setStatusValue(99).build()));
    assertUnmet("a reason of", List.of(degraded("path-down")));
    assertUnmet("a message of", List.of(valid.toBuilder().setMessage("x".repeat(1025)).build()));
    assertUnmet("each status and reason only once", List.of(valid, valid));
    assertUnmet("at most 16", IntStream.range(0, 17).mapToObj(i -> degraded("Path" + i)).toList());
  }

  private static void assertUnmet(String requirement, List<VolumeHealthEntry> entries) {
    var health = VolumeHealth.newBuilder().setVolumeId("vol-1").addAllHealthStatuses(entries);
    assertThat(ReportRules.unmetRequirements(Report.of(health.build())))
        .singleElement()
        .asString()
        .startsWith(requirement);
  }

  private static VolumeHealthEntry degraded(String reason) {
    return VolumeHealthEntry.newBuilder()
        .setStatus(VolumeHealthErrorType.DEGRADED)
        .setReason(reason)
        .build();
  }
}
