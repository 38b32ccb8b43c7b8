package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.objects.StorageClassFields.NO_CLASS;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.internal.objects.StorageClassFields;
import io.github.csihealth.operator.internal.objects.VolumeFields;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.util.Optional;

/**
 * Looks up what the cluster's StorageClasses can supply. Each call may send a request. RBAC may
 * forbid reading StorageClasses, so each method says what it assumes then.
 */
record StorageClasses(ClusterRequests api, OptionalReads reads) {
  /** The provisioner that a StorageClass names if it has only static PVs. */
  private static final String STATIC_PVS_ONLY = "kubernetes.io/no-provisioner";

  /** Whether the class exists and has a provisioner; true if RBAC forbids finding out. */
  boolean mayProvision(String name) {
    if (name.equals(NO_CLASS)) {
      return false;
    }
    return reads.ifAllowed(() -> hasProvisioner(api.storageClass(name))).orElse(true);
  }

  private static boolean hasProvisioner(JsonNode storageClass) {
    if (storageClass.isMissingNode()) {
      return false;
    }
    String provisioner = StorageClassFields.provisioner(storageClass);
    return !provisioner.isEmpty() && !provisioner.equals(STATIC_PVS_ONLY);
  }

  /** Whether the class does not exist; false if RBAC forbids finding out. */
  boolean isKnownToBeMissing(String name) {
    return reads.ifAllowed(() -> api.storageClass(name).isMissingNode()).orElse(false);
  }

  /** Whether the cluster has any class; false if RBAC forbids finding out. */
  boolean isAnyKnownToExist() {
    return reads.ifAllowed(api::hasStorageClasses).orElse(false);
  }

  /** The default class, which may be {@code NO_CLASS}; empty if RBAC forbids finding out. */
  Optional<String> defaultClass() {
    return reads.ifAllowed(api::defaultStorageClass);
  }

  /** Whether the class has a PV that is neither bound, reserved nor being deleted. */
  boolean hasFreeVolume(String storageClass) {
    return api.hasVolume(other ->
        !VolumeFields.hasClaimRef(other)
            && !ObjectFields.isTerminating(other)
            && VolumeFields.hasStorageClass(other, storageClass));
  }
}
