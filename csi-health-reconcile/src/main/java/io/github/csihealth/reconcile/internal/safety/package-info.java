/** Evidence for acting on health: ages and outages. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.safety;
