/**
 * PVCs: their binding, status or annotation, the feature gate, and the heartbeat. Not API; may
 * change in any release.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.claims;
