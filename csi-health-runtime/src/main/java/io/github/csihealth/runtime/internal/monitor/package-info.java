/**
 * The work of a health monitor: its permission checks, terms as leader, sources and metrics. Not
 * API; may change in any release.
 */
@NullMarked
package io.github.csihealth.runtime.internal.monitor;

import org.jspecify.annotations.NullMarked;
