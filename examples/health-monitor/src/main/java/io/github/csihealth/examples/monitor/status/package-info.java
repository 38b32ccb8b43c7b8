/** The {@code status} command, which shows stored health. */
@NullMarked
package io.github.csihealth.examples.monitor.status;

import org.jspecify.annotations.NullMarked;
