/** The driver conformance suite as a command-line tool, for drivers in any language. */
@NullMarked
package io.github.csihealth.examples.driverconformance;

import org.jspecify.annotations.NullMarked;
