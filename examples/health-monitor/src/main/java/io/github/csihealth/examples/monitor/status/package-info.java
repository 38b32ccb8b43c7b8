/**
 * The {@code status} command, which shows stored health, and the {@code check} command, which
 * checks local mounts.
 */
@NullMarked
package io.github.csihealth.examples.monitor.status;

import org.jspecify.annotations.NullMarked;
