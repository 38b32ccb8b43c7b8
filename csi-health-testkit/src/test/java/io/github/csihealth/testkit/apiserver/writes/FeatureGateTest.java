package io.github.csihealth.testkit.apiserver.writes;

import static io.github.csihealth.testkit.apiserver.Rest.MERGE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What the feature gate CSIVolumeHealth does to writes of health. */
class FeatureGateTest {
  private static final String POD = "/api/v1/namespaces/default/pods/p";
  private static final String CSI_NODE = "/apis/storage.k8s.io/v1/csinodes/n";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Rest rest = new Rest(server);

  @BeforeEach
  void createObjects() {
    server.create(
        """
        {"kind": "Pod", "metadata": {"name": "p"}, "spec": {"volumes": [{"name": "data"}]}}
        """);
    server.create("{\"kind\": \"CSINode\", \"metadata\": {\"name\": \"n\"}}");
  }

  @Test
  void gateIsEnabledByDefault() {
    assertThat(server.isVolumeHealthEnabled()).isTrue();
  }

  @Test
  void newHealthOfAPodIsDroppedWhileTheGateIsDisabled() {
    server.setVolumeHealthEnabled(false);
    String patch =
        "{\"status\": {\"phase\": \"Running\", \"volumeHealth\": [{\"name\": \"data\"}]}}";

    Rest.Answer answer = rest.patch(POD + "/status", MERGE, patch);

    assertThat(answer.code()).isEqualTo(200);
    assertThat(answer.json().at("/status/phase").asText()).isEqualTo("Running");
    assertThat(answer.json().at("/status/volumeHealth").isMissingNode()).isTrue();
  }

  @Test
  void storedHealthOfACsiNodeStillChangesWhileTheGateIsDisabled() {
    rest.patch(CSI_NODE + "/status", MERGE, patchWithReason("A"));
    server.setVolumeHealthEnabled(false);

    rest.patch(CSI_NODE + "/status", MERGE, patchWithReason("B"));

    assertThat(storedReason()).isEqualTo("B");
  }

  @Test
  void clearedHealthOfACsiNodeDoesNotComeBackWhileTheGateIsDisabled() {
    rest.patch(CSI_NODE + "/status", MERGE, patchWithReason("A"));
    server.setVolumeHealthEnabled(false);
    rest.patch(CSI_NODE + "/status", MERGE, "{\"status\": {\"storageHealth\": null}}");

    rest.patch(CSI_NODE + "/status", MERGE, patchWithReason("B"));

    assertThat(rest.get(CSI_NODE).json().at("/status/storageHealth").isMissingNode()).isTrue();
  }

  @Test
  void healthIsStoredAgainOnceTheGateIsEnabled() {
    server.setVolumeHealthEnabled(false);
    rest.patch(CSI_NODE + "/status", MERGE, patchWithReason("A"));
    server.setVolumeHealthEnabled(true);

    rest.patch(CSI_NODE + "/status", MERGE, patchWithReason("A"));

    assertThat(storedReason()).isEqualTo("A");
  }

  private String storedReason() {
    return rest.get(CSI_NODE)
        .json()
        .at("/status/storageHealth/0/healthConditions/0/reason")
        .asText();
  }

  private static String patchWithReason(String reason) {
    return """
    {"status": {"storageHealth": [{"name": "d.example.com", "healthConditions": [
      {"status": "StorageDegraded", "reason": "%s"}]}]}}
    """
        .formatted(reason);
  }
}
