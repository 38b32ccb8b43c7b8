package io.github.csihealth.testkit.apiserver.real;

import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_DEGRADED_VALUE;
import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.kubelet.FakeKubelet;
import io.github.csihealth.testkit.kubelet.Kubelets;
import io.github.csihealth.testkit.kubelet.OddAnswers;
import io.github.csihealth.testkit.kubelet.OddAnswers.Case;
import io.github.csihealth.testkit.support.NeedsTools;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A real API server stores and refuses what the fake kubelet writes, as the one in memory does. */
@NeedsTools({"etcd", "kube-apiserver"})
class FakeKubeletRealTest {
  private static final String SHOP = "/api/v1/namespaces/shop";

  private static KubeApiServer kube;
  private static Rest real;
  private static KubernetesVersion version;
  private static FakeDriver driver;

  private FakeKubelet kubelet;

  @BeforeAll
  static void start() throws Exception {
    kube = new KubeApiServer();
    real = kube.start(/* volumeHealth= */ true);
    version = KubeApiServer.version();
    driver = FakeDriver.start();
    real.post("/api/v1/namespaces", "{\"metadata\": {\"name\": \"shop\"}}");
    // The fake builds the PVC, PV and pod. The PV gets the UID that the real server gives the PVC.
    try (var model = InMemoryApiServer.start()) {
      var bound = model.boundClaim("shop", "data", driver.name(), OddAnswers.VOLUME);
      model.runPod("shop", "web", "node-a", "data");
      JsonNode claim = createWithPhase(Rest.CLAIMS, read(model, "persistentvolumeclaims", "data"));
      ObjectNode volume = read(model, "persistentvolumes", bound.volumeName());
      volume.withObject("/spec/claimRef").set("uid", claim.at("/metadata/uid"));
      createWithPhase("/api/v1/persistentvolumes", volume);
      createWithPhase(SHOP + "/pods", read(model, "pods", "web"));
    }
  }

  private static ObjectNode read(InMemoryApiServer model, String resource, String name) {
    return (ObjectNode) Rest.json(model.get(resource, "shop", name).orElseThrow());
  }

  /** Creates the object on the real server, and patches in the phase that a creation ignores. */
  private static JsonNode createWithPhase(String collection, ObjectNode object) {
    object.withObject("/metadata").remove("resourceVersion");
    Rest.Answer created = real.post(collection, object.toString());
    assertThat(created.code()).as(created.text()).isEqualTo(201);
    real.patch(
        collection + "/" + object.at("/metadata/name").asText() + "/status",
        Rest.MERGE,
        "{\"status\": {\"phase\": %s}}".formatted(object.at("/status/phase")));
    return created.json();
  }

  @AfterAll
  static void stop() throws Exception {
    driver.close();
    kube.close();
  }

  @BeforeEach
  void resetDriverAndKubelet() {
    driver
        .recover(CsiMethods.NODE_GET_VOLUME_HEALTH)
        .recover(CsiMethods.NODE_GET_STORAGE_HEALTH)
        .healthy(OddAnswers.VOLUME);
    kubelet =
        Kubelets.withClient(
            "node-a",
            driver.channel(),
            (method, path, contentType, body) -> {
              Rest.Answer answer = real.trySend(method, path, contentType, body);
              return new ApiAnswer(answer.code(), answer.headers().map(), answer.text());
            });
    assertThat(kubelet.poll()).isEmpty();
  }

  @ParameterizedTest
  @MethodSource("volumeCases")
  void oddVolumeHealthIsStoredAsByARealKubelet(
      Case<NodeGetVolumeHealthResponse, VolumeHealthCondition> odd) {
    OddAnswers.play(
        odd,
        driver,
        CsiMethods.NODE_GET_VOLUME_HEALTH,
        kubelet::poll,
        () ->
            Pod.parse(real.get(SHOP + "/pods/web").text())
                .volumeHealth()
                .getOrDefault("data", VolumeHealthStatus.ABSENT)
                .conditions());
  }

  @ParameterizedTest
  @MethodSource("storageCases")
  void oddStorageHealthIsStoredAsByARealKubelet(
      Case<NodeGetStorageHealthResponse, StorageHealthCondition> odd) {
    OddAnswers.play(
        odd,
        driver,
        CsiMethods.NODE_GET_STORAGE_HEALTH,
        kubelet::poll,
        () ->
            OddAnswers.storedIn(
                real.get("/apis/storage.k8s.io/v1/csinodes/node-a").text(),
                driver.name(),
                version));
  }

  static Stream<?> volumeCases() {
    return OddAnswers.ofVolumes(version);
  }

  static Stream<?> storageCases() {
    return OddAnswers.ofStorage(version);
  }

  @Test
  void aDeregisteredDriverKeepsItsHealthOnlyOnV137() {
    String path = "/apis/storage.k8s.io/v1/csinodes/node-a";
    driver.setStorageHealth(
        StorageBackendHealth.newBuilder()
            .setStatusValue(STORAGE_DEGRADED_VALUE)
            .setReason("Busy")
            .build());
    assertThat(kubelet.poll()).isEmpty();
    kubelet.deregisterDriver();
    driver.setStorageHealth();
    CsiNode node = CsiNode.parse(real.get(path).text());
    assertThat(node.drivers()).isEmpty();
    assertThat(node.storageHealth()).hasSize(version == V1_37 ? 1 : 0);
    assertThat(kubelet.poll()).isEmpty();
    assertThat(CsiNode.parse(real.get(path).text()).drivers()).containsExactly(driver.name());
  }
}
