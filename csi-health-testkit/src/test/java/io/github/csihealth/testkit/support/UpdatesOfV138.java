package io.github.csihealth.testkit.support;

import static io.github.csihealth.model.KubernetesVersion.V1_38;

import io.github.csihealth.testkit.arbitraries.HealthArbitraries;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.StorageUpdate;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.VolumeUpdate;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Provide;

/** Gives a test class updates whose stored statuses are those of Kubernetes v1.38. */
public interface UpdatesOfV138 {
  @Provide
  default Arbitrary<VolumeUpdate> volumeUpdatesOfV138() {
    return HealthArbitraries.volumeUpdates(HealthArbitraries.volumeStatuses(V1_38));
  }

  @Provide
  default Arbitrary<StorageUpdate> storageUpdatesOfV138() {
    return HealthArbitraries.storageUpdates(HealthArbitraries.storageStatuses(V1_38));
  }
}
