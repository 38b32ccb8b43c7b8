/**
 * When a request may be sent: priorities, rate limits, retries and time. The advice in error
 * messages is here too. Not API; may change in any release.
 *
 * <p>Tests: {@code ControllerLimitsTest}, {@code ControllerGatewayTest}, {@code ApiOutageTest},
 * {@code ControllerResponseTableTest} and {@code ControllerLoggingTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.queue;
