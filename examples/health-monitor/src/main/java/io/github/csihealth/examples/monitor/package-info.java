/**
 * The health monitor: a sidecar that writes the volume health a CSI driver reports to PVCs, a node
 * agent, and commands that show health.
 *
 * <p>{@code cli} parses the flags. {@code sidecar} runs the sidecar, which is built on the SDK's
 * runtime, and {@code node} is the node agent. {@code status} shows stored health, and {@code
 * check} checks a path on this machine. {@code kubernetes} connects to the API server, {@code
 * telemetry} has logs, metrics and probes, and {@code base} has what all packages share.
 */
@NullMarked
package io.github.csihealth.examples.monitor;

import org.jspecify.annotations.NullMarked;
