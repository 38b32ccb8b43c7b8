package io.github.csihealth.testkit.driver;

import java.time.Duration;
import java.util.Optional;

/**
 * The metadata of an RPC that a {@link FakeDriver} has received. For the request message, use
 * {@link FakeDriver#requests}.
 *
 * @param method the full method name, such as {@code csi.v1.Controller/ControllerGetVolumeHealth}
 * @param authority the value of the {@code :authority} header
 * @param timeLeft the time that remained until the deadline when the RPC arrived; empty if it had
 *     no deadline
 * @param secrets the number of secrets in the request
 * @see FakeDriver#recordedCalls
 */
public record RecordedCall(
    String method, String authority, Optional<Duration> timeLeft, int secrets) {}
