/** Prints a report as tables, JSON or YAML. */
@NullMarked
package io.github.csihealth.examples.monitor.status.output;

import org.jspecify.annotations.NullMarked;
