/**
 * The objects in a snapshot, their conditions, and the gaps in what is known about them. The advice
 * for each reason is here too.
 */
@NullMarked
package io.github.csihealth.examples.monitor.status.inventory;

import org.jspecify.annotations.NullMarked;
