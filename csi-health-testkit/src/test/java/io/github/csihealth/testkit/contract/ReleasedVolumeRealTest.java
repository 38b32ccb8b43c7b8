package io.github.csihealth.testkit.contract;

import static io.github.csihealth.model.VolumeHealthStatus.ABSENT;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.testkit.apiserver.ControlPlane;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.VolumeVariant;
import io.github.csihealth.testkit.support.NeedsTools;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The contract leaves the PV of a deleted PVC as a real kube-controller-manager does. */
@NeedsTools({"etcd", "kube-apiserver", "kube-controller-manager"})
@Timeout(600)
class ReleasedVolumeRealTest {
  private static final String DRIVER = "disk.example.com";
  private static final String CLAIMS = "/api/v1/namespaces/default/persistentvolumeclaims";
  private static final String VOLUMES = "/api/v1/persistentvolumes";

  private record Change(String phaseBefore, String phaseAfter, boolean keepsClaimRef) {
    static Change between(JsonNode before, JsonNode after) {
      return new Change(
          phaseOf(before),
          phaseOf(after),
          before.requiredAt("/spec/claimRef").equals(after.at("/spec/claimRef")));
    }
  }

  @Test
  void thePvOfARecreatedPvcIsReleasedAndKeepsItsClaimRef() throws Exception {
    assertThat(inTheContract())
        .isEqualTo(inARealCluster())
        .isEqualTo(new Change("Bound", "Released", /* keepsClaimRef= */ true));
  }

  private static Change inTheContract() throws IOException {
    var environment = new ContractEnvironment(DRIVER);
    try {
      var claims = new TestClaims(environment, "default", List.of(VolumeVariant.PLAIN));
      String volume = claims.getOrCreate("data").volumeName();
      JsonNode before = volumeIn(environment, volume);
      claims.recreate("data", /* report= */ List.of(), /* stored= */ ABSENT);
      return Change.between(before, volumeIn(environment, volume));
    } finally {
      environment.close();
    }
  }

  private static JsonNode volumeIn(ContractEnvironment environment, String name)
      throws IOException {
    return new JsonMapper()
        .readTree(
            environment
                .server()
                .get(TestClaim.PV_RESOURCE, /* namespace= */ "", name)
                .orElseThrow());
  }

  private static Change inARealCluster() throws Exception {
    var cluster = new ControlPlane();
    try {
      String uid = cluster.create(CLAIMS, claimForVolume("old")).at("/metadata/uid").asText();
      cluster.create(
          VOLUMES,
          new VolumeObjects("default", "data", uid)
              .volume("old", DRIVER, /* handle= */ "v", "Pending"));
      cluster.await(() -> phaseOf(cluster.get(CLAIMS + "/data")).equals("Bound"));
      JsonNode before = cluster.get(VOLUMES + "/old");

      cluster.delete(CLAIMS + "/data");
      cluster.await(() -> isGone(cluster, CLAIMS + "/data"));
      cluster.create(CLAIMS, claimForVolume("new"));
      cluster.await(() -> !phaseOf(cluster.get(VOLUMES + "/old")).equals("Bound"));
      return Change.between(before, cluster.get(VOLUMES + "/old"));
    } finally {
      cluster.stop();
    }
  }

  /** For a missing object the server returns a {@code Status}, which has no spec. */
  private static boolean isGone(ControlPlane cluster, String path) {
    return !cluster.get(path).has("spec");
  }

  private static JsonNode claimForVolume(String volume) {
    return new VolumeObjects("default", "data", /* claimUid= */ "")
        .claim(volume, "Pending", ABSENT);
  }

  private static String phaseOf(JsonNode object) {
    return object.at("/status/phase").asText();
  }
}
