/** What the process reports about itself: logs, metrics, probes, errors and exit codes. */
@NullMarked
package io.github.csihealth.examples.monitor.telemetry;

import org.jspecify.annotations.NullMarked;
