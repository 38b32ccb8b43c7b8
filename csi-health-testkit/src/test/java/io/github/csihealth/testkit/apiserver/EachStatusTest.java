package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.internal.HealthSchema;
import java.time.Instant;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each status of the model, on each version of the API server. */
class EachStatusTest {
  private static final String CLAIMS = "persistentvolumeclaims";

  @ParameterizedTest
  @EnumSource
  void theServerAcceptsOnlyTheStatusesOfItsVersion(KubernetesVersion version) {
    try (var server = InMemoryApiServer.start(version)) {
      server.boundClaim("shop", "data", "csi.example.com", "vol-1");
      for (VolumeHealthStatusType status : VolumeHealthStatusType.values()) {
        String patch =
            """
            {"status": {"healthStatus": {"healthConditions": [{"status": "%s", "reason": "Test"}]}}}
            """
                .formatted(status.value());

        Throwable rejection =
            catchThrowable(() -> server.patchStatus(CLAIMS, "shop", "data", patch));

        boolean isAccepted = rejection == null;
        assertThat(isAccepted)
            .as("HealthValidation accepts %s on %s, as HealthSchema says", status, version)
            .isEqualTo(HealthSchema.hasStatus(version, status));
      }
    }
  }

  /** The API server rejects the whole patch for one status that it does not know. */
  @ParameterizedTest
  @EnumSource
  void noKnownStatusKeepsADataLossFromBeingStored(KubernetesVersion version) {
    try (var server = InMemoryApiServer.start(version)) {
      for (VolumeHealthStatusType status : EnumSet.complementOf(EnumSet.of(UNKNOWN))) {
        String name = "data-" + status.ordinal();
        server.boundClaim("shop", name, "csi.example.com", name);
        Claim claim = server.claim("shop", name);
        var conditions =
            List.of(
                new VolumeHealthCondition(DATA_LOSS, "Lost", ""),
                new VolumeHealthCondition(status, "Test", ""));
        var patch =
            HealthPatch.ofClaim(claim, new VolumeHealthStatus(conditions, Instant.EPOCH), version);

        assertThatCode(() -> server.patchStatus(CLAIMS, "shop", name, patch.body()))
            .as("VolumeHealthStatus must write %s in a form that %s accepts", status, version)
            .doesNotThrowAnyException();
        assertThat(server.claim("shop", name).health().has(DATA_LOSS)).isTrue();
      }
    }
  }
}
