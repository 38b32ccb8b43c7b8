/**
 * Watches volume health for an operator, and acts on it. <b>Start here if you write an
 * operator.</b> Pass in your Kubernetes client with {@link io.github.csihealth.runtime.Fabric8} or
 * {@link io.github.csihealth.runtime.OfficialClient}, and add that client to your build.
 *
 * <h2>Entry points</h2>
 *
 * <ul>
 *   <li>To show the storage health of a workload, use {@link HealthWatcher}.
 *   <li>Before a failover, or any other action that deletes no data, call {@link
 *       HealthWatcher#mayActOnPod} or {@link HealthWatcher#mayActOnClaim}.
 *   <li>To replace a failed volume, use {@link VolumeReplacer} with a {@link ReplacementPolicy}. To
 *       get only the decision, call {@link HealthWatcher#mayReplace}.
 *   <li>To show or log when a failure began, use {@link ConditionAges} for a PersistentVolumeClaim
 *       (PVC), or {@link PodStorageAges} for a pod. An age alone does not make it safe to act.
 * </ul>
 *
 * <h2>Values</h2>
 *
 * <p>A {@link Decision} says whether an action is safe, a {@link ReplacementStep} what a replacer
 * has done, and a {@link PodOwner} which workload to reconcile.
 *
 * <p>Records may gain components, and enums may gain constants, so avoid record patterns, and write
 * a {@code default} in a {@code switch}.
 */
@NullMarked
package io.github.csihealth.operator;

import org.jspecify.annotations.NullMarked;
