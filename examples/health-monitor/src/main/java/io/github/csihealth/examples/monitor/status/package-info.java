/** The {@code status} command, which shows the stored health of a cluster or a dump. */
@NullMarked
package io.github.csihealth.examples.monitor.status;

import org.jspecify.annotations.NullMarked;
