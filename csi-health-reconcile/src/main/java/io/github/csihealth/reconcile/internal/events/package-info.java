/** Emitting and renewing Events, and resuming them after a restart. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.events;
