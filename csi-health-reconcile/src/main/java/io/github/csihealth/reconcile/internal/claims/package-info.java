/**
 * PVCs: their binding, status or annotation, the feature gate, the heartbeat, and warnings about
 * the setup. Not API; may change in any release.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.claims;
