package io.github.csihealth.testkit.apiserver.real;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static org.assertj.core.api.Assertions.assertThat;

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
    real = kube.start(true);
    version = KubeApiServer.version();
    driver = FakeDriver.start();
    real.post("/api/v1/namespaces", "{\"metadata\": {\"name\": \"shop\"}}");
    // The same claim, volume and pod as in memory, but with the uid that the real server chooses.
    try (var model = InMemoryApiServer.start()) {
      var bound = model.boundClaim("shop", "data", driver.name(), OddAnswers.VOLUME);
      model.runPod("shop", "web", "node-a", "data");
      String uid =
          create(model, "persistentvolumeclaims", SHOP + "/persistentvolumeclaims", "data", "")
              .json()
              .at("/metadata/uid")
              .asText();
      create(model, "persistentvolumes", "/api/v1/persistentvolumes", bound.volumeName(), uid);
      create(model, "pods", SHOP + "/pods", "web", "");
    }
  }

  private static Rest.Answer create(
      InMemoryApiServer model, String resource, String path, String name, String claimUid) {
    var object = (ObjectNode) Rest.json(model.get(resource, "shop", name).orElseThrow());
    object.withObject("/metadata").remove("resourceVersion");
    if (!claimUid.isEmpty()) {
      object.withObject("/spec/claimRef").put("uid", claimUid);
    }
    Rest.Answer created = real.post(path, object.toString());
    assertThat(created.code()).as(created.text()).isEqualTo(201);
    real.patch(
        path + "/" + name + "/status",
        Rest.MERGE,
        "{\"status\": {\"phase\": %s}}".formatted(object.at("/status/phase")));
    return created;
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
        FakeKubelet.of(
            "node-a",
            driver.channel(),
            request -> {
              Rest.Answer answer =
                  real.trySend(
                      request.method(), request.path(), request.contentType(), request.body());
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
        StorageBackendHealth.newBuilder().setStatusValue(1).setReason("Busy").build());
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
