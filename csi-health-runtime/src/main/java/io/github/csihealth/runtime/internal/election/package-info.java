/** Leader election on a Lease. */
@NullMarked
package io.github.csihealth.runtime.internal.election;

import org.jspecify.annotations.NullMarked;
