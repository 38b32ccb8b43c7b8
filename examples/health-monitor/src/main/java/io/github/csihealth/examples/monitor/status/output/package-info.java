/**
 * Prints a report as tables, JSON or YAML.
 *
 * <p>Tests: {@code StatusCommandTest} and {@code StatusReportTest}.
 */
@NullMarked
package io.github.csihealth.examples.monitor.status.output;

import org.jspecify.annotations.NullMarked;
