/**
 * Evidence for acting on health: ages, outages, workloads and budgets. Not API; may change in any
 * release.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.safety;
