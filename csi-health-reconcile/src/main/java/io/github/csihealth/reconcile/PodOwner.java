package io.github.csihealth.reconcile;

import static com.google.common.base.Strings.nullToEmpty;

import org.jspecify.annotations.Nullable;

/**
 * The object that controls a pod, such as a StatefulSet or your custom resource. If no owner
 * reference has {@code controller: true}, it is the first owner.
 *
 * @param namespace the namespace of the pod
 */
public record PodOwner(String kind, String namespace, String name, String uid) {

  /** Creates an owner. A null string becomes empty. */
  public PodOwner(
      @Nullable String kind,
      @Nullable String namespace,
      @Nullable String name,
      @Nullable String uid) {
    this.kind = nullToEmpty(kind);
    this.namespace = nullToEmpty(namespace);
    this.name = nullToEmpty(name);
    this.uid = nullToEmpty(uid);
  }
}
