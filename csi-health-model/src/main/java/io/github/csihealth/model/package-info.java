/**
 * Immutable values for the health that Kubernetes stores for volumes and storage backends, with
 * their JSON. This reads the health of a PersistentVolumeClaim (PVC):
 *
 * <pre>{@code
 * Claim claim = Claim.parse(json);
 * claim.health().conditions().forEach(System.out::println);
 * }</pre>
 *
 * <p>A <em>report</em> is what a Container Storage Interface (CSI) driver says now. A
 * <em>status</em> is what the API server stores, with the time of the last transition. Both are
 * lists of <em>conditions</em>, each of which describes one problem.
 *
 * <p>A null argument that is not marked {@code @Nullable} causes a {@link NullPointerException}
 * with the parameter's name. Where a Kubernetes client has null for a string that is not set, pass
 * an empty string. Results that must be used have Error Prone's {@code @CheckReturnValue}.
 *
 * <h2>Where to start</h2>
 *
 * <ul>
 *   <li>To read the health of a PVC, use {@link Claim}.
 *   <li>To read the health of all volumes of a pod, use {@link PodStorageHealth}. It joins a {@link
 *       Pod} with its PVCs, their {@link PersistentVolume}s and its node's {@link CsiNode}.
 *   <li>To show storage health in the status of your own resource, use {@link
 *       WorkloadHealth#toCondition}.
 *   <li>To report health from a driver or a controller, use {@link
 *       VolumeHealthReport#of(VolumeHealthCondition...) VolumeHealthReport.of}, or {@link
 *       StorageHealthReport#of(StorageHealthCondition...) StorageHealthReport.of} for a storage
 *       backend.
 *   <li>To write reports to PVCs, use {@code HealthMonitor} in {@code csi-health-runtime}. To watch
 *       health in an operator, use {@code HealthWatcher} in {@code csi-health-operator}.
 * </ul>
 *
 * <h2>Values</h2>
 *
 * <ul>
 *   <li>Volumes: {@link VolumeHealthStatus}, {@link VolumeHealthCondition} and {@link
 *       VolumeHealthStatusType}.
 *   <li>Storage backends: {@link StorageHealthStatus}, {@link StorageHealthCondition} and {@link
 *       StorageHealthStatusType}.
 *   <li>What both have in common: {@link Health}, {@link HealthReport}, {@link HealthCondition},
 *       {@link HealthState} and {@link HealthDiff}.
 *   <li>Kubernetes: {@link AccessMode}, {@link VolumeMode}, {@link LabelSelector}, {@link
 *       StatusCondition} and {@link KubernetesVersion}.
 * </ul>
 *
 * <h2>Advanced</h2>
 *
 * <ul>
 *   <li>{@link HealthPatch} builds the patch for a status, if you store health entirely by
 *       yourself.
 *   <li>{@link HealthPlace}, {@link HealthAnnotation} and {@link PodHealthAnnotation} describe
 *       where health is stored, including the annotations that stand in for the status.
 *   <li>{@link HealthSchedulingPolicy} evaluates the proposed rules for avoiding unhealthy nodes.
 *   <li>{@link KubernetesJson} parses whatever an API server stores.
 *   <li>{@link Alpha} marks the types that follow an alpha API.
 * </ul>
 *
 * <h2>Compatibility</h2>
 *
 * <p>The parsers read the JSON of both Kubernetes v1.37 and v1.38, and {@link HealthPatch} writes
 * either. Conditions, statuses and reports round-trip through a default {@code ObjectMapper} of
 * Jackson 2 or 3.
 *
 * <p>A program that follows the guides keeps working with later versions of this library, unless an
 * upgrade step in the changelog says otherwise. Later versions also read the JSON that this one
 * stores. Anything else may change: a record may gain a component, and an enum a constant, so write
 * a {@code default} in each {@code switch} over an enum.
 */
@CheckReturnValue
@NullMarked
package io.github.csihealth.model;

import com.google.errorprone.annotations.CheckReturnValue;
import org.jspecify.annotations.NullMarked;
