/** The calls that {@code ReconcilerContract} makes. Not API; may change in any release. */
@NullMarked
package io.github.csihealth.testkit.internal.reconciler;

import org.jspecify.annotations.NullMarked;
