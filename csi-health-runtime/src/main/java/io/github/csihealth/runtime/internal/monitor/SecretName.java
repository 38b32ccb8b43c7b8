package io.github.csihealth.runtime.internal.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Optional;

/** The name of a Secret. */
public record SecretName(String namespace, String name) {

  /** The external-provisioner writes these, since a PersistentVolume has no field for them. */
  private static final String PROVISIONER = "volume.kubernetes.io/provisioner-deletion-secret-";

  /**
   * Returns the Secret that a PV references for calls to its controller plugin. The expand Secret
   * comes first, because expanding accesses the storage system, as a health call does. The publish
   * Secret may be valid only for nodes. The deletion Secret exists only on dynamically provisioned
   * PVs.
   */
  static Optional<SecretName> ofVolume(JsonNode volume) {
    JsonNode csi = volume.path("spec").path("csi");
    return of(csi.path("controllerExpandSecretRef"), "")
        .or(() -> of(csi.path("controllerPublishSecretRef"), ""))
        .or(() -> of(volume.path("metadata").path("annotations"), PROVISIONER));
  }

  private static Optional<SecretName> of(JsonNode fields, String prefix) {
    String namespace = fields.path(prefix + "namespace").asText("");
    String name = fields.path(prefix + "name").asText("");
    return namespace.isEmpty() || name.isEmpty()
        ? Optional.empty()
        : Optional.of(new SecretName(namespace, name));
  }

  @Override
  public String toString() {
    return namespace + "/" + name;
  }
}
