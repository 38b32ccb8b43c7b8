package io.github.csihealth.operator.internal.objects;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;

/** Reads the fields of a StorageClass. */
public final class StorageClassFields {
  /** The {@code storageClassName} of a PVC or PV that has no StorageClass. */
  public static final String NO_CLASS = "";

  private StorageClassFields() {}

  public static String provisioner(JsonNode storageClass) {
    return storageClass.path("provisioner").asText();
  }

  public static boolean isDefault(JsonNode storageClass) {
    JsonNode annotations = ObjectFields.annotations(storageClass);
    return annotations.path("storageclass.kubernetes.io/is-default-class").asBoolean()
        || annotations.path("storageclass.beta.kubernetes.io/is-default-class").asBoolean();
  }
}
