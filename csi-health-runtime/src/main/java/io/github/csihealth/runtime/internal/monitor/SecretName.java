package io.github.csihealth.runtime.internal.monitor;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.Optional;

/** The name of a Secret. */
public record SecretName(String namespace, String name) {

  /** The external-provisioner writes these, since a PersistentVolume has no field for them. */
  private static final String PROVISIONER = "volume.kubernetes.io/provisioner-deletion-secret-";

  /**
   * The Secret that a CSI volume names for calls to its controller. The one to expand it comes
   * first, since that works on the volume in the storage system, as a health call does. The one to
   * publish it may be for nodes only. The one to delete it is an annotation, which only volumes
   * have that were made for a claim.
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
