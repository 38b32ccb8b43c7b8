/** The work of a health monitor: its permission checks, terms as leader, sources and metrics. */
@NullMarked
package io.github.csihealth.runtime.internal.monitor;

import org.jspecify.annotations.NullMarked;
