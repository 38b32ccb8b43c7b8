/**
 * Wording, emitting and renewing Events, and resuming them after a restart. Not API; may change in
 * any release.
 *
 * <p>Tests: {@code ControllerEventsTest}, {@code EventHistoryTest}, {@code BlockedEventTest} and
 * {@code AnnouncedHealthTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.events;
