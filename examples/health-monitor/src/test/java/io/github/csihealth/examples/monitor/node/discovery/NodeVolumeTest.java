package io.github.csihealth.examples.monitor.node.discovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.node.NodeVolumes;
import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Whether the mount of a volume is checked as writable. */
class NodeVolumeTest {

  /** An object store such as gcsfuse counts as read-only, because each write is an upload. */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          source                | readOnly | in init container | in app container | driver                     | access
          persistentVolumeClaim | false    | false             | false            | disk                       | READ_WRITE
          persistentVolumeClaim | true     | false             | false            | disk                       | READ_ONLY
          csi                   | true     | false             | false            | disk                       | READ_ONLY
          persistentVolumeClaim | false    | true              | true             | disk                       | READ_ONLY
          persistentVolumeClaim | false    | false             | true             | disk                       | READ_WRITE
          persistentVolumeClaim | false    | false             | false            | gcsfuse.csi.storage.gke.io | READ_ONLY
          """)
  void aVolumeThatNoContainerWritesIsReadOnly(
      String source,
      boolean isSourceReadOnly,
      boolean isInitReadOnly,
      boolean isAppReadOnly,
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
            .formatted(source, isSourceReadOnly, isInitReadOnly, isAppReadOnly);
    NodeVolume volume = NodeVolumes.of(json, driver, Path.of("/v"), Path.of("/s")).get(0);
    assertThat(volume.paths().values()).containsExactly(expected);
  }
}
