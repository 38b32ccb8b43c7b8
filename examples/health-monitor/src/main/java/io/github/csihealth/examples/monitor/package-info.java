/**
 * The health monitor: a sidecar that writes the volume health a CSI driver reports to PVCs, a node
 * agent, and commands that show health.
 *
 * <p>{@code command} parses the flags and runs the sidecar, which is built on the SDK's runtime.
 * {@code node} is the node agent. {@code status} shows health, and reads saved kubectl output
 * through {@code dump}. {@code kubernetes} connects to the API server, and all packages use {@code
 * telemetry}.
 */
@NullMarked
package io.github.csihealth.examples.monitor;

import org.jspecify.annotations.NullMarked;
