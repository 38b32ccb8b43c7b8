package io.github.csihealth.endtoend;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.apiserver.KubeApiServer.NODE;
import static io.github.csihealth.testkit.support.Eventually.eventually;

import com.google.common.collect.ImmutableMultiset;
import io.github.csihealth.csi.v1.NodeGetInfoResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodePublishVolumeRequest;
import io.github.csihealth.csi.v1.NodePublishVolumeResponse;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.kubelet.OddAnswers;
import io.github.csihealth.testkit.kubelet.OddAnswers.Case;
import io.github.csihealth.testkit.kubelet.OddAnswers.Step;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A kubelet stores the odd responses of a driver as the {@code FakeKubelet} of the testkit does.
 * The name of this class keeps it out of the usual build: {@code .ci/end-to-end} runs it.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(900)
class OddAnswersTestPlan {

  private static final String NAME = "odd.example.com";

  /** The logs of a run that failed stay there. */
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path folder;

  @AutoClose private Cluster cluster;
  @AutoClose private Registration registration;
  @AutoClose private FakeDriver driver;

  @BeforeAll
  @Timeout(900)
  void startPod() throws Exception {
    cluster = new Cluster(folder);
    registration = new Registration(folder, cluster.node().kubeletFolder(), NAME);
    driver =
        startDriver(registration, NAME)
            .healthy(OddAnswers.VOLUME)
            .answer(NodeGrpc.getNodePublishVolumeMethod(), OddAnswersTestPlan::publish);
    cluster.createPod(OddAnswers.VOLUME, NAME, NODE);
    awaitKubeletCalls(CsiMethods.NODE_GET_VOLUME_HEALTH);
  }

  private static FakeDriver startDriver(Registration registration, String name) {
    return FakeDriver.start(registration.endpoint())
        .named(name)
        .answer(
            NodeGrpc.getNodeGetInfoMethod(),
            request -> NodeGetInfoResponse.newBuilder().setNodeId(NODE).build());
  }

  private static NodePublishVolumeResponse publish(NodePublishVolumeRequest request) {
    try {
      Files.createDirectories(Path.of(request.getTargetPath()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return NodePublishVolumeResponse.getDefaultInstance();
  }

  @ParameterizedTest
  @MethodSource("volumeCases")
  void theKubeletStoresVolumeHealthAsTheFakeDoes(
      Case<NodeGetVolumeHealthResponse, VolumeHealthCondition> odd) {
    playFromHealthy(
        odd,
        CsiMethods.NODE_GET_VOLUME_HEALTH,
        NodeGetVolumeHealthResponse.getDefaultInstance(),
        () -> cluster.podHealth(OddAnswers.VOLUME));
  }

  @ParameterizedTest
  @MethodSource("storageCases")
  void theKubeletStoresStorageHealthAsTheFakeDoes(
      Case<NodeGetStorageHealthResponse, StorageHealthCondition> odd) {
    playFromHealthy(
        odd,
        CsiMethods.NODE_GET_STORAGE_HEALTH,
        NodeGetStorageHealthResponse.getDefaultInstance(),
        () -> cluster.storageHealth(NAME));
  }

  @Test
  void healthyIsStoredFromV138On() {
    driver.recover(CsiMethods.NODE_GET_VOLUME_HEALTH).recover(CsiMethods.NODE_GET_STORAGE_HEALTH);
    awaitKubeletCalls(CsiMethods.NODE_GET_VOLUME_HEALTH);
    var expected =
        cluster.version() == V1_37 ? HealthState.NOT_REPORTED : HealthState.REPORTED_HEALTHY;
    eventually(
        "the pod has " + expected, () -> cluster.podStatus(OddAnswers.VOLUME).state() == expected);
    eventually(
        "the CSINode has " + expected, () -> cluster.storageStatus(NAME).state() == expected);
  }

  @Test
  void aDeregisteredDriverKeepsItsHealthOnlyOnV137() throws Exception {
    String name = "gone.example.com";
    try (var registrar = new Registration(folder, cluster.node().kubeletFolder(), name);
        var leaving = startDriver(registrar, name)) {
      leaving.setStorageHealth(
          StorageBackendHealth.newBuilder()
              .setStatus(StorageHealthErrorType.STORAGE_DEGRADED)
              .setReason("Busy")
              .build());
      eventually("its health is stored", () -> !cluster.storageHealth(name).isEmpty());
      registrar.deregister();
      eventually("it is deregistered", () -> !cluster.csiNode().drivers().contains(name));
      awaitKubeletCalls(CsiMethods.NODE_GET_STORAGE_HEALTH);
      boolean stays = cluster.version() == V1_37;
      eventually(
          "its health stays: " + stays,
          () -> cluster.csiNode().storageHealth().containsKey(name) == stays);
    }
  }

  private <A, C> void playFromHealthy(
      Case<A, C> odd, MethodDescriptor<?, A> method, A healthy, Supplier<List<C>> stored) {
    respondAndAwaitStored(new Step<>(healthy, List.of()), method, stored);
    odd.steps().forEach(step -> respondAndAwaitStored(step, method, stored));
  }

  /**
   * Waits for the kubelet to use the response first, because a step may expect that the stored
   * health does not change.
   */
  private <A, C> void respondAndAwaitStored(
      Step<A, C> step, MethodDescriptor<?, A> method, Supplier<List<C>> stored) {
    OddAnswers.tell(driver, method, step);
    awaitKubeletCalls(method);
    var expected = ImmutableMultiset.copyOf(step.stored());
    eventually(
        "stored after %s: %s".formatted(step.answer(), expected),
        () -> ImmutableMultiset.copyOf(stored.get()).equals(expected));
  }

  /**
   * Waits for two more calls: when the second one begins, the response to the first has been used.
   */
  private void awaitKubeletCalls(MethodDescriptor<?, ?> method) {
    int calls = driver.calls(method);
    eventually("the kubelet calls", () -> driver.calls(method) >= calls + 2);
  }

  Stream<?> volumeCases() {
    return OddAnswers.ofVolumes(cluster.version());
  }

  Stream<?> storageCases() {
    return OddAnswers.ofStorage(cluster.version());
  }
}
