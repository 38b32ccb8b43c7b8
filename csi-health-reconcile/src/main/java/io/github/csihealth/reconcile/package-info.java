/**
 * Decides what to store after a health report. Nothing here does I/O or reads a clock.
 *
 * <p>{@link io.github.csihealth.reconcile.ClaimHealthController} is a whole controller: it decides
 * which patches and Events to send, and when. {@link io.github.csihealth.reconcile.Freshness} tells
 * readers whether it still vouches for a PVC.
 *
 * <p>{@link io.github.csihealth.reconcile.HealthReconciler} is the rule itself: stored health and a
 * report go in, and the health to store comes out.
 *
 * <p>{@link io.github.csihealth.reconcile.ClaimHealthWriter} is for controllers that write health
 * to claims. It adds what is easy to forget: it checks the binding, paces writes, and knows what
 * the answers of the API server mean.
 *
 * <p>{@link io.github.csihealth.reconcile.ProvenHealth} decides which answers of a CSI driver count
 * as proof, above all of a recovery.
 *
 * <p>{@link io.github.csihealth.reconcile.ConditionAges} is for readers of health: it knows since
 * when a claim has been, say, inaccessible. {@link io.github.csihealth.reconcile.ActionGuard}
 * builds on it, and tells a lone failure from an outage. {@link
 * io.github.csihealth.reconcile.ClusterView} adds all other evidence for replacing a volume, and
 * {@link io.github.csihealth.reconcile.ReplacementEngine} has the steps that keep the old one.
 *
 * <p>Later versions may add constants to enums and components to records. So write a {@code
 * default} in each {@code switch} over an enum. Record patterns are not supported.
 */
@NullMarked
package io.github.csihealth.reconcile;

import org.jspecify.annotations.NullMarked;
