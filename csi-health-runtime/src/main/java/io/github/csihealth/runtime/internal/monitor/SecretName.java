package io.github.csihealth.runtime.internal.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Optional;

/** The name of a Secret. */
public record SecretName(String namespace, String name) {

  /**
   * The prefix of the two annotations in which the external-provisioner stores the namespace and
   * the name of the deletion Secret. A PersistentVolume (PV) has no field for that Secret.
   */
  private static final String DELETION_SECRET_PREFIX =
      "volume.kubernetes.io/provisioner-deletion-secret-";

  /**
   * Returns the Secret that a PV references for calls to its controller plugin. The expand Secret
   * comes first, because expanding accesses the storage system, as a health call does. The publish
   * Secret may be valid only for nodes. The deletion Secret exists only on dynamically provisioned
   * PVs.
   */
  static Optional<SecretName> ofVolume(JsonNode volume) {
    JsonNode csi = volume.path("spec").path("csi");
    return read(csi.path("controllerExpandSecretRef"), /* keyPrefix= */ "")
        .or(() -> read(csi.path("controllerPublishSecretRef"), /* keyPrefix= */ ""))
        .or(() -> read(volume.path("metadata").path("annotations"), DELETION_SECRET_PREFIX));
  }

  private static Optional<SecretName> read(JsonNode fields, String keyPrefix) {
    String namespace = fields.path(keyPrefix + "namespace").asText("");
    String name = fields.path(keyPrefix + "name").asText("");
    return namespace.isEmpty() || name.isEmpty()
        ? Optional.empty()
        : Optional.of(new SecretName(namespace, name));
  }

  @Override
  public String toString() {
    return namespace + "/" + name;
  }
}
