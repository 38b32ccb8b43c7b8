/** The steps of a reversible replacement of a volume. Not API; may change in any release. */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.replace;
