package io.github.csihealth.testkit.arbitraries;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.StorageUpdate;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.VolumeUpdate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

/** The generators default to Kubernetes v1.37, as the engine and the fakes do. */
class DefaultVersionTest {
  private static final Instant NOW = Instant.parse("2026-03-01T10:00:00Z");

  @Property(tries = 300)
  void aFailedCheckChangesNothing(
      @ForAll VolumeHealthStatus volume, @ForAll StorageHealthStatus storage) {
    assertThat(HealthReconciler.reconcile(volume, VolumeHealthReport.UNKNOWN, NOW))
        .isEqualTo(volume);
    assertThat(HealthReconciler.reconcile(storage, StorageHealthReport.UNKNOWN, NOW))
        .isEqualTo(storage);
  }

  @Property
  void updatesAndObjectsStoreNeitherHealthyNorUnknown(
      @ForAll VolumeUpdate volume,
      @ForAll StorageUpdate storage,
      @ForAll Claim claim,
      @ForAll Pod pod,
      @ForAll CsiNode node) {
    var stored =
        new ArrayList<Health<?>>(List.of(volume.stored(), storage.stored(), claim.health()));
    pod.volumes().forEach(each -> stored.add(pod.volumeHealthOf(each.name())));
    stored.addAll(node.storageHealth().values());

    for (Health<?> health : stored) {
      assertThat(health.state()).isIn(HealthState.NOT_REPORTED, HealthState.UNHEALTHY);
      assertThat(health.conditions()).allMatch(HealthCondition::isKnown);
    }
  }
}
