/** Compares the mounts that running containers hold with those of the host. */
@NullMarked
package io.github.csihealth.examples.monitor.node.containers;

import org.jspecify.annotations.NullMarked;
