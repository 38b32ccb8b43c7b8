/** Finds the conditions, affected pods, monitors and gaps in a snapshot. */
@NullMarked
package io.github.csihealth.examples.monitor.status.report;

import org.jspecify.annotations.NullMarked;
