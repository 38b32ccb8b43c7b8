/** The pods of a node, their volumes, and the CSINode. Not API; may change in any release. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.node;
