/** What the process reports about itself: logs, metrics and probes. */
@NullMarked
package io.github.csihealth.examples.monitor.telemetry;

import org.jspecify.annotations.NullMarked;
