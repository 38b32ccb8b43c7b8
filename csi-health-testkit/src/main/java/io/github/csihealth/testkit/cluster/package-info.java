/**
 * Random clusters and cluster histories for jqwik properties. With {@code net.jqwik:jqwik} on the
 * class path, declare a {@code @ForAll} parameter:
 *
 * <pre>{@code
 * @Property
 * void anUnboundPvcIsLeftAlone(@ForAll TestCluster cluster) {
 *   for (TestCluster.Volume volume : cluster.volumes()) {
 *     Plan plan =
 *         writer.plan(volume.claimJson(), volume.volumeJson(), cluster.reports(), cluster.now());
 *     // Check the plan.
 *   }
 * }
 * }</pre>
 *
 * <h2>Where to start</h2>
 *
 * <ul>
 *   <li>To test a reconciler on a snapshot of a cluster, use {@link TestCluster}.
 *   <li>To test a running operator while the cluster changes, use {@link ClusterHistory}, which
 *       passes it a {@link LiveCluster}.
 *   <li>To generate individual health values, use {@link
 *       io.github.csihealth.testkit.arbitraries.HealthArbitraries}.
 * </ul>
 *
 * <h2>Values</h2>
 *
 * <p>{@link TestCluster.Volume} and {@link TestCluster.Node} are the parts of a snapshot. Each can
 * also be a {@code @ForAll} parameter.
 */
@NullMarked
package io.github.csihealth.testkit.cluster;

import org.jspecify.annotations.NullMarked;
