/**
 * Writes volume health to Kubernetes through your Kubernetes client. <b>Start here if you write a
 * controller.</b> To watch health in an operator and act on it, use {@code csi-health-operator}.
 *
 * <h2>Entry points</h2>
 *
 * <ul>
 *   <li>To poll a storage system or a CSI driver, and write its health to PersistentVolumeClaims
 *       (PVCs), use {@link io.github.csihealth.runtime.HealthMonitor}.
 *   <li>To pass in your Kubernetes client, use {@link io.github.csihealth.runtime.Fabric8} or
 *       {@link io.github.csihealth.runtime.OfficialClient}.
 *   <li>To expose a monitor's metrics through Micrometer, use {@link
 *       io.github.csihealth.runtime.HealthMetrics}.
 * </ul>
 *
 * <p>fabric8, the official Kubernetes client, {@code csi-health-grpc} and Micrometer are optional
 * dependencies. Add those that you use to your build.
 *
 * <h2>Options and values</h2>
 *
 * <ul>
 *   <li>{@link io.github.csihealth.runtime.VolumeSource}, {@link
 *       io.github.csihealth.runtime.CsiSource} and {@link
 *       io.github.csihealth.runtime.LeaderElection} configure a monitor.
 *   <li>{@link io.github.csihealth.runtime.ProbeResult} is the result of a readiness or liveness
 *       check, and {@link io.github.csihealth.runtime.Metric} describes a metric.
 *   <li>{@link io.github.csihealth.runtime.MonitorException} says why a monitor has stopped, and
 *       {@link io.github.csihealth.runtime.ApiException} why a request has failed.
 * </ul>
 *
 * <h2>Advanced</h2>
 *
 * <ul>
 *   <li>To use another Kubernetes client, implement {@link
 *       io.github.csihealth.runtime.KubernetesApi}, or adapt an OkHttp client with {@link
 *       io.github.csihealth.runtime.OkHttp}.
 *   <li>To run a controller from the engine yourself, feed it with an {@link
 *       io.github.csihealth.runtime.Informer}, and send its requests with a {@link
 *       io.github.csihealth.runtime.Dispatcher}.
 * </ul>
 *
 * <h2>When to use the engine directly</h2>
 *
 * <p>This package does the I/O: watches, requests, leader election and lifecycle. All rules for
 * storing health are in the engine, {@code io.github.csihealth.reconcile}, which does no I/O. Use
 * the engine directly only if the entry points above do not fit.
 *
 * <p>To write health without a {@code HealthMonitor}:
 *
 * <ul>
 *   <li>If health is pushed to you, or you must share your own informers, use {@link
 *       io.github.csihealth.reconcile.ClaimHealthController}.
 *   <li>If a framework schedules the work for each PVC, and you need no Events or heartbeat, use
 *       {@link io.github.csihealth.reconcile.ClaimHealthWriter}.
 *   <li>If you write a node agent, which reports on pods and CSINodes, use {@link
 *       io.github.csihealth.reconcile.NodeHealthController}.
 *   <li>If you store health entirely by yourself, for example in a custom resource, use {@link
 *       io.github.csihealth.reconcile.HealthReconciler}.
 * </ul>
 *
 * <p>An interval or a timeout of more than 68 years counts as 68 years.
 */
@NullMarked
package io.github.csihealth.runtime;

import org.jspecify.annotations.NullMarked;
