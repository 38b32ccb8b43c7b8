/**
 * The driver conformance suite as a command-line tool, for drivers in any language.
 *
 * <p>Tests: {@code DriverConformanceCommandTest}, {@code PreviewCommandTest}, {@code
 * DriverProbeTest}, {@code FaultCommandTest}, {@code SecretsFileTest} and {@code FolderDriverIT}.
 */
@NullMarked
package io.github.csihealth.examples.driverconformance;

import org.jspecify.annotations.NullMarked;
