/** The command line, and the wiring of the sidecar and the demo. */
@NullMarked
package io.github.csihealth.examples.monitor.command;

import org.jspecify.annotations.NullMarked;
