/**
 * Reads the fields that Kubernetes objects of different kinds have in common. Not API; may change
 * in any release.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.objects;
