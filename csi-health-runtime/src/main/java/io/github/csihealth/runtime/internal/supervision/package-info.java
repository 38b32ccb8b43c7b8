/**
 * Logging, thread names, and the detection of stalled tasks and crashed threads. Not API; may
 * change in any release.
 */
@NullMarked
package io.github.csihealth.runtime.internal.supervision;

import org.jspecify.annotations.NullMarked;
