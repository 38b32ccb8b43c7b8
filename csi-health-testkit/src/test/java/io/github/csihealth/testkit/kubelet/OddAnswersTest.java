package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.junit.CsiHealthExtension;
import io.github.csihealth.testkit.kubelet.OddAnswers.Case;
import java.util.stream.Stream;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** The fake kubelet stores what a real one stores. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class OddAnswersTest {

  @RegisterExtension final CsiHealthExtension extension = new CsiHealthExtension(version());

  KubernetesVersion version() {
    return V1_37;
  }

  @ParameterizedTest
  @MethodSource("volumeCases")
  void oddVolumeHealthIsStoredAsByARealKubelet(
      Case<NodeGetVolumeHealthResponse, VolumeHealthCondition> odd,
      FakeDriver driver,
      InMemoryApiServer server,
      FakeKubelet kubelet) {
    server.boundClaim("shop", "data", driver.name(), OddAnswers.VOLUME);
    server.runPod("shop", "web", kubelet.node(), "data");
    OddAnswers.play(
        odd,
        driver,
        CsiMethods.NODE_GET_VOLUME_HEALTH,
        kubelet::poll,
        () ->
            server
                .pod("shop", "web")
                .volumeHealth()
                .getOrDefault("data", VolumeHealthStatus.ABSENT)
                .conditions());
  }

  @ParameterizedTest
  @MethodSource("storageCases")
  void oddStorageHealthIsStoredAsByARealKubelet(
      Case<NodeGetStorageHealthResponse, StorageHealthCondition> odd,
      FakeDriver driver,
      InMemoryApiServer server,
      FakeKubelet kubelet) {
    OddAnswers.play(
        odd,
        driver,
        CsiMethods.NODE_GET_STORAGE_HEALTH,
        kubelet::poll,
        () ->
            OddAnswers.storedIn(
                server.get("csinodes", "", kubelet.node()).orElseThrow(),
                driver.name(),
                version()));
  }

  Stream<?> volumeCases() {
    return OddAnswers.ofVolumes(version());
  }

  Stream<?> storageCases() {
    return OddAnswers.ofStorage(version());
  }
}
