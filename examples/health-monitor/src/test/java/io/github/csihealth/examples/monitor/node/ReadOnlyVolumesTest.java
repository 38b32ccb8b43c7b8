package io.github.csihealth.examples.monitor.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.model.Pod;
import java.io.IOException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ReadOnlyVolumesTest {

  @ParameterizedTest
  @CsvSource({
    "persistentVolumeClaim, false, false, false, disk, AS_MOUNTED",
    "persistentVolumeClaim, true, false, false, disk, READ_ONLY",
    "csi, true, false, false, disk, READ_ONLY",
    "persistentVolumeClaim, false, true, true, disk, READ_ONLY",
    "persistentVolumeClaim, false, false, true, disk, AS_MOUNTED",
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
    var volumes = new ReadOnlyVolumes();
    volumes.observe(new JsonMapper().readTree(json));
    Pod pod = Pod.parse(json);
    var volume =
        new NodeVolume(
            pod, pod.volumes().get(0), driver, new NodeHealthPoller.Volume("v", "/v", ""));
    assertThat(volumes.accessOf(volume)).isEqualTo(expected);
  }
}
