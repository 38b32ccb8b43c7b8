package io.github.csihealth.operator.internal.view;

import io.github.csihealth.model.Pod;
import io.github.csihealth.operator.internal.safety.Owner;
import io.github.csihealth.reconcile.internal.objects.ObjectKeys;

/** A pod and its owner. */
public record OwnedPod(Pod pod, Owner owner) {
  String key() {
    return ObjectKeys.key(pod.namespace(), pod.name());
  }
}
