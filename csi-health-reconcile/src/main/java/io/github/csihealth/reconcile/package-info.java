/**
 * The rules for storing volume health and for acting on it. Nothing here does I/O or reads a clock:
 * you pass in Kubernetes objects, reports and the time, and send the requests that come out.
 *
 * <p><b>Most users should start with {@code csi-health-runtime}</b>, whose {@code HealthMonitor},
 * {@code HealthWatcher} and {@code VolumeReplacer} run these rules on a Kubernetes client.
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
 * <h2>Acting on health</h2>
 *
 * <ul>
 *   <li>To replace a failed volume, use {@code VolumeReplacer} in {@code csi-health-runtime}, with
 *       a {@link ReplacementPolicy}. To get only the decision, use {@code
 *       HealthWatcher.mayReplace}.
 *   <li>To show the storage health of a workload, use {@code HealthWatcher} in the same module.
 *   <li>Before a failover, or any other action that deletes no data, use {@code
 *       HealthWatcher.mayActOnPod} or {@code mayActOnClaim}.
 *   <li>To show or log when a failure began, use {@link ConditionAges} for a PVC, or {@link
 *       PodStorageAges} for a pod. An age alone does not make it safe to act.
 *   <li>To check that a running monitor still maintains a PVC's health, use {@link Freshness}.
 * </ul>
 *
 * <h2>Values and callbacks</h2>
 *
 * <ul>
 *   <li>Of the writer: {@link Plan}, {@link ClaimWrite} and {@link PatchSender}.
 *   <li>Of the controllers: {@link ControllerRequest}, {@link RequestSender} and {@link
 *       ControllerSnapshot}. {@link HealthController} is their base class.
 *   <li>Of both: {@link ApiAnswer} and {@link HealthChange}.
 *   <li>For acting on health: {@link Decision}, {@link ReplacementStep}, {@link Heartbeat} and
 *       {@link PodOwner}.
 * </ul>
 *
 * <h2>Advanced</h2>
 *
 * <ul>
 *   <li>{@link ClusterView}, {@link ClusterSnapshot} and {@link ReplacementEngine} are the rules
 *       behind {@code HealthWatcher} and {@code VolumeReplacer}, for use with your own I/O.
 *   <li>{@link RecoveryTracker} turns a CSI driver's responses into reports, if you call the driver
 *       without the {@code HealthPoller} of {@code csi-health-proto}.
 *   <li>{@link AnnouncedHealth} reads health from Events, for display.
 * </ul>
 *
 * <p>Records may gain components, and enums may gain constants, so avoid record patterns, and write
 * a {@code default} in a {@code switch}.
 */
@NullMarked
package io.github.csihealth.reconcile;

import org.jspecify.annotations.NullMarked;
