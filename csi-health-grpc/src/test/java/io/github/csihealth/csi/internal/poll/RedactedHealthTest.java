package io.github.csihealth.csi.internal.poll;

import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_DEGRADED_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED_VALUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * A secret that happens to occur in a marker does not make a partial response look complete. The
 * markers are the entries without a status, whose reason is "LastKnownHealth" or "HealthUnknown".
 */
class RedactedHealthTest {
  /** Redaction ignores case, so the secret "health" matches the "Health" in each reason. */
  private final RedactedHealth redaction = new RedactedHealth(Map.of("password", "health"));

  @Test
  void theMarkersOfAVolumeStay() {
    var health = VolumeHealth.newBuilder();
    health.addHealthStatusesBuilder().setReason("LastKnownHealth");
    health.addHealthStatusesBuilder().setStatusValue(DEGRADED_VALUE).setReason("BadHealth");
    health.addHealthStatusesBuilder().setReason("HealthUnknown");

    assertThat(redaction.redact(health.build()).getHealthStatusesList())
        .extracting(VolumeHealthEntry::getReason)
        .containsExactly("LastKnownHealth", "Bad***", "HealthUnknown");
  }

  @Test
  void theMarkerOfTheStorageStays() {
    var storage = NodeGetStorageHealthResponse.newBuilder();
    storage.addBackendHealthBuilder().setStatusValue(STORAGE_DEGRADED_VALUE).setReason("BadHealth");
    storage.addBackendHealthBuilder().setReason("HealthUnknown");

    assertThat(redaction.redact(storage.build()).getBackendHealthList())
        .extracting(entry -> entry.getReason())
        .containsExactly("Bad***", "HealthUnknown");
  }
}
