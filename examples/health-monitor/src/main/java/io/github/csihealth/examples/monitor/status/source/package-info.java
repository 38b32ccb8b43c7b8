/** Takes snapshots of a cluster or a dump. */
@NullMarked
package io.github.csihealth.examples.monitor.status.source;

import org.jspecify.annotations.NullMarked;
