/**
 * Finds the conditions, affected pods, monitors and gaps in a snapshot.
 *
 * <p>Tests: {@code StatusReportTest} and {@code AgentCoverageTest}.
 */
@NullMarked
package io.github.csihealth.examples.monitor.status.report;

import org.jspecify.annotations.NullMarked;
