/**
 * Takes snapshots of a cluster or a dump.
 *
 * <p>Tests: {@code StatusCommandTest} and {@code StatusReportTest}.
 */
@NullMarked
package io.github.csihealth.examples.monitor.status.source;

import org.jspecify.annotations.NullMarked;
