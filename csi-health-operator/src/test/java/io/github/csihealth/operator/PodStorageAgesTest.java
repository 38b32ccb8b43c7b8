package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.fixtures.Pvcs.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When each finding of a pod began. The stored time of a volume moves whenever a condition is added
 * or removed, so {@link PodStorageAges} remembers the start of each status. Times are minutes.
 */
class PodStorageAgesTest {
  private final PodStorageAges ages = new PodStorageAges();

  /** A pod whose volume "data" has a finding from this source for each status. */
  private static PodStorageHealth pod(
      String uid, Source source, Instant since, VolumeHealthStatusType... statuses) {
    return new PodStorageHealth(
        uid,
        Stream.of(statuses)
            .map(status ->
                new Finding(
                    /* volume= */ "data",
                    /* claimName= */ "data",
                    source,
                    status,
                    new VolumeHealthCondition(status, "R", ""),
                    since,
                    /* lastChecked= */ null))
            .toList(),
        /* isReportedHealthy= */ false,
        /* healthySince= */ null);
  }

  @ParameterizedTest
  @ValueSource(strings = {"CONTROLLER", "NODE"})
  void anAgeSurvivesOtherConditionsButNotAListWithANewTime(Source source) {
    ages.observe(pod("p", source, at(0), INACCESSIBLE), at(0));
    assertThat(ages.observe(pod("p", source, at(5), INACCESSIBLE, DEGRADED), at(5)).findings())
        .map(Finding::since)
        .containsExactly(at(0), at(5));
    // A list does not show whether the volume recovered in between, so the age starts again.
    assertThat(ages.observeListed(pod("p", source, at(9), INACCESSIBLE), at(9)).since())
        .contains(at(9));
  }

  @Test
  void storageWithoutATimeCountsFromWhenItWasFirstSeen() {
    var unreachable = pod("p", Source.NODE_STORAGE, /* since= */ null, INACCESSIBLE);
    ages.observe(unreachable, at(1));
    assertThat(ages.observe(unreachable, at(5)).since()).contains(at(1));
    var anotherPod = pod("new", Source.NODE_STORAGE, /* since= */ null, INACCESSIBLE);
    assertThat(ages.observe(anotherPod, at(5)).since()).contains(at(5));
    var recovered = pod("p", Source.NODE_STORAGE, /* since= */ null);
    ages.observe(recovered, at(6));
    assertThat(ages.observe(unreachable, at(7)).since()).contains(at(7));
  }
}
