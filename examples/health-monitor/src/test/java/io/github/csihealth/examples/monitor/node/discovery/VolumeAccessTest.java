package io.github.csihealth.examples.monitor.node.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whether a pod, its PVC and its PV ask for a writable volume. */
class VolumeAccessTest {

  @ParameterizedTest
  @CsvSource({
    "persistentVolumeClaim, false, false, false, disk, READ_WRITE",
    "persistentVolumeClaim, true, false, false, disk, READ_ONLY",
    "csi, true, false, false, disk, READ_ONLY",
    "persistentVolumeClaim, false, true, true, disk, READ_ONLY",
    "persistentVolumeClaim, false, false, true, disk, READ_WRITE",
    "persistentVolumeClaim, false, false, false, gcsfuse.csi.storage.gke.io, READ_ONLY"
  })
  void aVolumeThatNoContainerWritesIsReadOnly(
      String source,
      boolean ofSource,
      boolean ofInit,
      boolean ofApp,
      String driver,
      VolumeAccess expected)
      throws IOException {
    String json =
        """
        {"metadata": {"uid": "1"}, "spec": {
          "volumes": [{"name": "v", "%s": {"claimName": "c", "driver": "d", "readOnly": %s}}],
          "initContainers": [{"volumeMounts": [{"name": "v", "readOnly": %s}]}],
          "containers": [{"volumeMounts": [{"name": "v", "readOnly": %s}]}]}}
        """
            .formatted(source, ofSource, ofInit, ofApp);
    Pod pod = Pod.parse(json);
    var volume =
        new NodeVolume(
            pod,
            pod.volumes().get(0),
            PodMounts.of(new JsonMapper().readTree(json)),
            new KubeletDirectory.Location(
                driver, new NodeHealthPoller.Volume("v", "/v", ""), Path.of("/s")),
            VolumeAccess.READ_WRITE);
    assertThat(volume.paths().values()).containsExactly(expected);
  }

  @ParameterizedTest
  @CsvSource({"true, READ_ONLY", "false, AS_MOUNTED"})
  void aVolumeThatOnlyACompletedContainerReadIsReadOnly(boolean isReadOnly, VolumeAccess expected)
      throws IOException {
    String json =
        """
        {"spec": {"initContainers": [{"name": "copy", "volumeMounts": [{"name": "v", "readOnly": %s}]}]},
         "status": {"initContainerStatuses": [{"name": "copy", "state": {"terminated": {"exitCode": 0}}}]}}
        """
            .formatted(isReadOnly);
    assertThat(PodMounts.of(new JsonMapper().readTree(json)).accessTo("v", VolumeAccess.READ_WRITE))
        .isEqualTo(expected);
  }

  @ParameterizedTest
  @CsvSource({
    "ReadWriteOnce, false, errors=remount-ro, 0, READ_WRITE",
    "ReadOnlyMany, false, rw, 0, READ_ONLY",
    "ReadWriteOnce, true, rw, 0, READ_ONLY",
    "ReadWriteOnce, false, 'noatime,ro', 0, READ_ONLY",
    "ReadWriteOnce, false, read-only, 0, READ_ONLY",
    "ReadWriteOnce, false, rw, 1, AS_MOUNTED"
  })
  void thePvcAndThePvAreReadOnce(
      String mode, boolean isReadOnly, String option, int rejections, VolumeAccess expected)
      throws Exception {
    try (var server = InMemoryApiServer.start();
        var connection = ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()))) {
      server.create(
          """
          {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "c"}, "spec": {"volumeName": "pv", "accessModes": ["%s"]}}
          """
              .formatted(mode));
      server.create(
          """
          {"kind": "PersistentVolume", "metadata": {"name": "pv"}, "spec": {"csi": {"readOnly": %s}, "mountOptions": ["%s"]}}
          """
              .formatted(isReadOnly, option));
      if (rejections > 0) {
        server.failNext(
            rejections,
            ApiRequest.matching("get", "persistentvolumes", ""),
            Fault.status(403, "Forbidden"));
      }
      Pod pod = server.runPod("shop", "web", "node", "c");
      var claims = new ClaimCache(connection.api());
      for (int round = 0; round < 2; round++) {
        claims.startRound(List.of(pod));
        assertThat(claims.getOrReadAccess(claims.getOrRead(pod, "c", entry -> false)))
            .isEqualTo(expected);
      }
      assertThat(server.requests()).hasSizeLessThanOrEqualTo(2);
    }
  }

  @Test
  void anInTreeSourceCanBeReadOnly() throws IOException {
    var volume =
        new JsonMapper().readTree("{\"spec\": {\"gcePersistentDisk\": {\"readOnly\": true}}}");
    assertThat(ClaimCache.Volume.of(volume).access()).isEqualTo(VolumeAccess.READ_ONLY);
  }
}
