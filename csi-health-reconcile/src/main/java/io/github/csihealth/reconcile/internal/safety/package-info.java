/** Evidence for acting on health: ages, outages, workloads and budgets. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.safety;
