package io.github.csihealth.examples.scaler;

import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.github.csihealth.model.Claim;

/** A PVC from the API server's list, with the metadata that the health model omits. */
record ListedClaim(Claim claim, ObjectMeta metadata) {

  String namespace() {
    return claim.namespace();
  }

  String name() {
    return claim.name();
  }

  boolean isTerminating() {
    return metadata.getDeletionTimestamp() != null;
  }
}
