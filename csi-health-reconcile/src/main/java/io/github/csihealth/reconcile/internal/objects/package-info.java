/** Reads the fields that Kubernetes objects of different kinds have in common. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.objects;
