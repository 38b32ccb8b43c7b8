/**
 * The rules for storing volume health. Nothing here does I/O or reads a clock: you pass in
 * Kubernetes objects, reports and the time, and send the requests that come out.
 *
 * <p><b>Most users should start with {@code csi-health-runtime}</b>, whose {@code HealthMonitor}
 * runs these rules on a Kubernetes client. To watch health in an operator and act on it, use {@code
 * csi-health-operator}.
 *
 * <p>A null argument that is not marked {@code @Nullable} causes a {@link NullPointerException}
 * with the parameter's name. Results that must be used have Error Prone's
 * {@code @CheckReturnValue}.
 *
 * <h2>Writing health</h2>
 *
 * <p>To write health to PersistentVolumeClaims (PVCs), take the first of these that fits. Each
 * leaves more work to you than the one before.
 *
 * <ol>
 *   <li>If you can poll a storage API or a Container Storage Interface (CSI) driver, use {@code
 *       HealthMonitor} in {@code csi-health-runtime}. It is a complete controller, with watches and
 *       leader election.
 *   <li>If health is pushed to you, or you must share your own informers, use {@link
 *       ClaimHealthController}. It decides which patches and Events to send, and when.
 *   <li>If a framework such as the Java Operator SDK schedules the work for each PVC, and you need
 *       no Events or heartbeat, use {@link ClaimHealthWriter}. It returns a {@link Plan} for one
 *       PVC at a time.
 *   <li>If you store health in your own resource, or send and retry patches entirely by yourself,
 *       use {@link HealthReconciler}. It only computes the next status.
 * </ol>
 *
 * <p>To write health to pods and CSINodes from a node agent, use {@link NodeHealthController}.
 *
 * <h2>Values and callbacks</h2>
 *
 * <ul>
 *   <li>Of the writer: {@link Plan}, {@link ClaimWrite} and {@link PatchSender}.
 *   <li>Of the controllers: {@link ControllerRequest}, {@link RequestSender} and {@link
 *       ControllerSnapshot}. {@link HealthController} is their base class.
 *   <li>Of both: {@link ApiAnswer} and {@link HealthChange}.
 * </ul>
 *
 * <h2>Advanced</h2>
 *
 * <ul>
 *   <li>{@link Freshness} says whether a running monitor still maintains the health of a PVC,
 *       according to its {@link Heartbeat}.
 *   <li>{@link RecoveryTracker} turns a CSI driver's responses into reports, if you call the driver
 *       without the {@code HealthPoller} of {@code csi-health-grpc}.
 *   <li>{@link AnnouncedHealth} reads health from Events, for display.
 * </ul>
 *
 * <p>Records may gain components, and enums may gain constants, so avoid record patterns, and write
 * a {@code default} in a {@code switch}.
 */
@NullMarked
package io.github.csihealth.reconcile;

import org.jspecify.annotations.NullMarked;
