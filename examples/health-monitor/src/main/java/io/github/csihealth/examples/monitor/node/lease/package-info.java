/**
 * The Lease in which a node agent publishes its results, and from which {@code status} reads them.
 */
@NullMarked
package io.github.csihealth.examples.monitor.node.lease;

import org.jspecify.annotations.NullMarked;
