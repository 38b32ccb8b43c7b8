/**
 * The Lease in which a node agent publishes its results, and from which {@code status} reads them.
 * The reasons that only the agent reports are here too.
 */
@NullMarked
package io.github.csihealth.examples.monitor.node.lease;

import org.jspecify.annotations.NullMarked;
