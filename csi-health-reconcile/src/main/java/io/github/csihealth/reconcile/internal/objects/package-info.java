/** Reads fields from the JSON of Kubernetes objects. Not API; may change in any release. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.objects;
