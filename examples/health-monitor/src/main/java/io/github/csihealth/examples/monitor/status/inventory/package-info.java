/** The objects in a snapshot, their conditions, and the gaps in what is known about them. */
@NullMarked
package io.github.csihealth.examples.monitor.status.inventory;

import org.jspecify.annotations.NullMarked;
