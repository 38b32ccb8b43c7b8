/**
 * The steps of a reversible replacement of a volume, its record on the old PV, and its checks and
 * deadlines. Not API; may change in any release.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.reconcile.internal.replace;
