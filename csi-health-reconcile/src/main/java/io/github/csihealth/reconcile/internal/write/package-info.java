/** Patching one object until it stores its desired health. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.write;
