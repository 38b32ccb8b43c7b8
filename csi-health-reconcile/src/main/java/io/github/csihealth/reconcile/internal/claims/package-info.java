/** PVCs: their binding, status or annotation, the feature gate, and the heartbeat. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.claims;
