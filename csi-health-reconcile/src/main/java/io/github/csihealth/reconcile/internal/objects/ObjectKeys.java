package io.github.csihealth.reconcile.internal.objects;

import io.github.csihealth.model.Claim;

/** Builds the key {@code namespace/name}, which identifies an object among those of its kind. */
public final class ObjectKeys {
  private ObjectKeys() {}

  public static String key(String namespace, String name) {
    return namespace + "/" + name;
  }

  public static String key(Claim claim) {
    return key(claim.namespace(), claim.name());
  }
}
