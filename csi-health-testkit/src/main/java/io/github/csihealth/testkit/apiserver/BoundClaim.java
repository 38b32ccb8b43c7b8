package io.github.csihealth.testkit.apiserver;

import io.github.csihealth.model.internal.json.EmptyIfMissing;

/**
 * Identifies a PersistentVolumeClaim (PVC) and the PersistentVolume (PV) that {@link
 * InMemoryApiServer#boundClaim} has created and bound to each other.
 *
 * @param claimUid the UID of the PVC, as in the PV's {@code spec.claimRef}
 * @param volumeName the name of the PV, as in the PVC's {@code spec.volumeName}
 */
public record BoundClaim(@EmptyIfMissing String claimUid, @EmptyIfMissing String volumeName) {}
