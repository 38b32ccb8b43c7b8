package io.github.csihealth.operator;

import static java.util.Objects.requireNonNull;

import io.github.csihealth.model.internal.json.EmptyIfMissing;

/**
 * The object that controls a pod, such as a StatefulSet or your custom resource. If no owner
 * reference has {@code controller: true}, it is the first owner.
 *
 * @param namespace the namespace of the pod
 */
public record PodOwner(
    @EmptyIfMissing String kind,
    @EmptyIfMissing String namespace,
    @EmptyIfMissing String name,
    @EmptyIfMissing String uid) {

  public PodOwner {
    requireNonNull(kind, "kind");
    requireNonNull(namespace, "namespace");
    requireNonNull(name, "name");
    requireNonNull(uid, "uid");
  }
}
