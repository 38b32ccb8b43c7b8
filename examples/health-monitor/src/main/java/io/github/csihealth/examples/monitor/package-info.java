/**
 * The health monitor: a sidecar that writes the volume health a CSI driver reports to PVCs.
 *
 * <p>{@code command} parses the flags and wires the parts. {@code controller} does the work, and
 * {@code status} shows the result. Both use {@code kubernetes}, and all use {@code telemetry}.
 */
@NullMarked
package io.github.csihealth.examples.monitor;

import org.jspecify.annotations.NullMarked;
