/**
 * Wording, emitting and renewing Events, and resuming them after a restart. Not API; may change in
 * any release.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.events;
