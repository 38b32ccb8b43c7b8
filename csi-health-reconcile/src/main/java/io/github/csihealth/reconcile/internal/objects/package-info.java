/**
 * Reads fields from the JSON of Kubernetes objects, and says what their stored health means. Not
 * API; may change in any release.
 *
 * <p>Tests: {@code NodeHealthControllerTest}, {@code ControllerMissingVolumeTest} and {@code
 * FreshnessTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.objects;
