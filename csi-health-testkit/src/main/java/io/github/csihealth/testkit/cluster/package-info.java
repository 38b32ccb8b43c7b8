/**
 * Random clusters and their histories for tests with jqwik. With {@code net.jqwik:jqwik} on the
 * class path, a property can ask for a {@link io.github.csihealth.testkit.cluster.TestCluster}:
 *
 * <pre>{@code
 * @Property
 * void anUnboundClaimIsLeftAlone(@ForAll TestCluster cluster) {
 *   for (TestCluster.Volume volume : cluster.volumes()) {
 *     Plan plan =
 *         writer.plan(volume.claimJson(), volume.volumeJson(), cluster.reports(), cluster.now());
 *     // Check the plan.
 *   }
 * }
 * }</pre>
 *
 * <p>A {@link io.github.csihealth.testkit.cluster.ClusterHistory} tries an operator while things
 * change.
 *
 * <p>A property can also ask for a single value out of a cluster: a {@code TestCluster.Volume} or a
 * {@code TestCluster.Node}. For other values, see {@link
 * io.github.csihealth.testkit.arbitraries.HealthArbitraries}.
 */
@NullMarked
package io.github.csihealth.testkit.cluster;

import org.jspecify.annotations.NullMarked;
