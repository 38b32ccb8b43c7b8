package io.github.csihealth.reconcile.internal.view;

import io.github.csihealth.model.Pod;
import io.github.csihealth.reconcile.internal.objects.ObjectKeys;
import io.github.csihealth.reconcile.internal.safety.Owner;

/** A pod and its owner. */
public record OwnedPod(Pod pod, Owner owner) {
  String key() {
    return ObjectKeys.key(pod.namespace(), pod.name());
  }
}
