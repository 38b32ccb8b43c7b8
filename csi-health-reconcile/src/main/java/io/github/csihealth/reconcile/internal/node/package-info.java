/** The pods of a node, their volumes, and the CSINode. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.node;
