/** Patching one object until it stores its desired health. Not API; may change in any release. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.write;
