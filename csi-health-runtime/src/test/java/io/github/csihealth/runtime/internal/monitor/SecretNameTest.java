package io.github.csihealth.runtime.internal.monitor;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeBuilder;
import io.fabric8.kubernetes.api.model.SecretReference;
import io.github.csihealth.runtime.internal.client.Json;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SecretNameTest {

  private final PersistentVolume volume =
      new PersistentVolumeBuilder()
          .withNewMetadata()
          .withAnnotations(
              Map.of(
                  "volume.kubernetes.io/provisioner-deletion-secret-name", "delete",
                  "volume.kubernetes.io/provisioner-deletion-secret-namespace", "storage"))
          .endMetadata()
          .withNewSpec()
          .withNewCsi()
          .withControllerExpandSecretRef(new SecretReference("expand", "storage"))
          .withControllerPublishSecretRef(new SecretReference("publish", "storage"))
          .endCsi()
          .endSpec()
          .build();

  @Test
  void theExpandSecretIsPreferredThenThePublishSecretThenTheDeletionSecret() {
    assertThat(secret()).hasToString("Optional[storage/expand]");
    volume.getSpec().getCsi().setControllerExpandSecretRef(null);
    assertThat(secret()).hasToString("Optional[storage/publish]");
    volume.getSpec().getCsi().setControllerPublishSecretRef(new SecretReference());
    assertThat(secret()).hasToString("Optional[storage/delete]");
    volume.getMetadata().setAnnotations(Map.of());
    assertThat(secret()).isEmpty();
  }

  /** The external-provisioner writes empty annotations if there is none. */
  @Test
  void emptyAnnotationsNameNoSecret() {
    volume.getSpec().getCsi().setControllerExpandSecretRef(null);
    volume.getSpec().getCsi().setControllerPublishSecretRef(null);
    volume.getMetadata().getAnnotations().replaceAll((name, value) -> "");
    assertThat(secret()).isEmpty();
  }

  private Optional<SecretName> secret() {
    return SecretName.ofVolume(Json.MAPPER.valueToTree(volume));
  }
}
