/** The steps of a reversible replacement of a volume. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.replace;
