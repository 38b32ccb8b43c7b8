/**
 * When a request may be sent: priorities, rate limits, retries and time. What a response means,
 * whether a gateway has sent it, and the advice in error messages are here too. Not API; may change
 * in any release.
 *
 * <p>Tests: {@code ResponseTest}, {@code ControllerLimitsTest}, {@code ControllerGatewayTest},
 * {@code ApiOutageTest}, {@code ControllerResponseTableTest} and {@code ControllerLoggingTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.queue;
