package io.github.csihealth.callers;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import java.time.Instant;
import org.junit.jupiter.api.Test;

class HealthPatchConflictTest {

  @Test
  void onlyAPatchFromTheCurrentPvcClearsADataLoss() {
    try (var server = InMemoryApiServer.start()) {
      var rest = new Rest(server);
      server.boundClaim("shop", "data", "disk.example.com", "vol-1");
      Claim outdated = server.claim("shop", "data");
      var lost = new VolumeHealthCondition(DATA_LOSS, "DisksFailed", "");
      Claim current = server.setHealth("shop", "data", Instant.EPOCH, lost);

      assertThat(clearHealth(rest, outdated)).isEqualTo(409);
      assertThat(server.claim("shop", "data").health().conditions()).containsExactly(lost);

      assertThat(clearHealth(rest, current)).isEqualTo(200);
      assertThat(server.claim("shop", "data").health().conditions()).isEmpty();
    }
  }

  private static int clearHealth(Rest rest, Claim claim) {
    HealthPatch patch = HealthPatch.ofClaim(claim, VolumeHealthStatus.ABSENT, V1_37);
    return rest.patch(patch.path(), Rest.MERGE, patch.body()).code();
  }
}
