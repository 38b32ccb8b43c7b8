/** Leader election on a Lease. Not API; may change in any release. */
@NullMarked
package io.github.csihealth.runtime.internal.election;

import org.jspecify.annotations.NullMarked;
