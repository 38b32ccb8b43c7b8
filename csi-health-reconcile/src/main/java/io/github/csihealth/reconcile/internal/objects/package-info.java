/**
 * Reads fields from the JSON of Kubernetes objects, says what their stored health means, and builds
 * the patch of a PVC's health annotation. Not API; may change in any release.
 *
 * <p>Tests: {@code NodeHealthControllerTest}, {@code ControllerMissingVolumeTest} and {@code
 * FreshnessTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.objects;
