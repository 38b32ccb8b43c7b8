package io.github.csihealth.reconcile.internal.objects;

import io.github.csihealth.model.Claim;

/** Identifies an object: by {@code namespace/name} among those of its kind, or by its path. */
public final class ObjectKeys {
  private ObjectKeys() {}

  public static String key(String namespace, String name) {
    return namespace + "/" + name;
  }

  public static String key(Claim claim) {
    return key(claim.namespace(), claim.name());
  }

  /** Returns the path of the PVC's status subresource on the API server. */
  public static String statusPath(Claim claim) {
    String namespace = "/api/v1/namespaces/" + claim.namespace();
    return namespace + "/persistentvolumeclaims/" + claim.name() + "/status";
  }
}
