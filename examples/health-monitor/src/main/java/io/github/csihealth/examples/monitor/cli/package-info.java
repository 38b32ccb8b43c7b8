/**
 * The command line: the top-level command, and the flags of {@code run}, {@code node} and {@code
 * demo}.
 */
@NullMarked
package io.github.csihealth.examples.monitor.cli;

import org.jspecify.annotations.NullMarked;
