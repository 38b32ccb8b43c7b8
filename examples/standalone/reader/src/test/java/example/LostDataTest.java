package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.VolumeUpdate;
import io.github.csihealth.testkit.arbitraries.WithFailedChecks;
import io.github.csihealth.testkit.cluster.TestCluster;
import java.time.Instant;
import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import org.junit.jupiter.api.Test;

class LostDataTest {

  @Test
  void aHealthyClaimIsNotNamed() {
    assertEquals(List.of(), LostData.in(List.of("{\"metadata\": {\"name\": \"data\"}}")));
  }

  @Property
  void onlyClaimsWithLostDataAreNamed(@ForAll TestCluster cluster) {
    for (TestCluster.Volume volume : cluster.volumes()) {
      boolean isNamed = !LostData.in(List.of(volume.claimJson())).isEmpty();
      assertEquals(volume.claimJson().contains("\"DataLoss\""), isNamed);
    }
  }

  /** The engine, which comes with the testkit, plays the health monitor that writes the PVC. */
  @Property
  void aFailedCheckHidesNoLostData(@ForAll @WithFailedChecks VolumeUpdate update) {
    var next = HealthReconciler.reconcile(update.stored(), update.report(), Instant.now());
    String claim =
        """
        {"metadata": {"namespace": "shop", "name": "data"}, "status": {"healthStatus": %s}}"""
            .formatted(next.toJson());
    if (update.report().isUnknown() && update.stored().has(VolumeHealthStatusType.DATA_LOSS)) {
      assertEquals(List.of("shop/data"), LostData.in(List.of(claim)));
    }
  }
}
