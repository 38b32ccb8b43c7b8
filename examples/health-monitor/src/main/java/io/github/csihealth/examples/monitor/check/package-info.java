/** The {@code check} command, which runs the mount checks once. */
@NullMarked
package io.github.csihealth.examples.monitor.check;

import org.jspecify.annotations.NullMarked;
