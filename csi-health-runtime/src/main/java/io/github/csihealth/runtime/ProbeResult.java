package io.github.csihealth.runtime;

import io.github.csihealth.model.internal.json.EmptyIfMissing;

/**
 * The result of a readiness or liveness check, to serve from a Kubernetes probe.
 *
 * @param isOk whether the probe should succeed
 * @param message {@code ok}, {@code ok: standing by}, or one line that says what is wrong
 */
public record ProbeResult(@EmptyIfMissing boolean isOk, @EmptyIfMissing String message) {}
