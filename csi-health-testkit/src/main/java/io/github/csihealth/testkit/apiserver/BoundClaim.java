package io.github.csihealth.testkit.apiserver;

/**
 * Identifies a PersistentVolumeClaim (PVC) and the PersistentVolume (PV) that {@link
 * InMemoryApiServer#boundClaim} has created and bound to each other.
 *
 * @param claimUid the UID of the PVC, as in the PV's {@code spec.claimRef}
 * @param volumeName the name of the PV, as in the PVC's {@code spec.volumeName}
 */
public record BoundClaim(String claimUid, String volumeName) {}
