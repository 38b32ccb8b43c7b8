/** When a request may be sent: priorities, rate limits, retries and time. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.queue;
