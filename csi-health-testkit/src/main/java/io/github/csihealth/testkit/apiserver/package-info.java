/**
 * An in-memory Kubernetes API server, for testing code that reads or writes volume health.
 *
 * <h2>Where to start</h2>
 *
 * <ul>
 *   <li>To run a controller or an operator without a cluster, use {@link InMemoryApiServer}.
 *   <li>To make API requests fail, pass a {@link Fault} to {@link InMemoryApiServer#failNext}.
 *   <li>To bind PersistentVolumeClaims (PVCs), start pods, run StatefulSets or fail nodes, add a
 *       {@link FakeCluster}.
 *   <li>To simulate the health monitor, including its heartbeat, use the cluster's {@link
 *       FakeMonitor}.
 * </ul>
 *
 * <h2>Values</h2>
 *
 * <ul>
 *   <li>{@link ApiRequest} is a request that the server has received.
 *   <li>{@link BoundClaim} identifies a PVC and its PersistentVolume.
 * </ul>
 */
@NullMarked
package io.github.csihealth.testkit.apiserver;

import org.jspecify.annotations.NullMarked;
