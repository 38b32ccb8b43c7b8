/**
 * The calls that the contracts for reconcilers and writers make, and their rules. Not API; may
 * change in any release.
 *
 * <p>Tests: {@code ReconcilerContractTest} and {@code BrokenReconcilersTest}.
 */
@NullMarked
package io.github.csihealth.testkit.internal.reconciler;

import org.jspecify.annotations.NullMarked;
