/**
 * Test support for CSI drivers, health controllers and operators that act on volume health.
 *
 * <h2>Where to start</h2>
 *
 * <ul>
 *   <li>To check a controller or a reconcile function against KEP-1432, extend a base class in
 *       {@link io.github.csihealth.testkit.contract}.
 *   <li>To check the health RPCs of a CSI driver, use {@link
 *       io.github.csihealth.testkit.conformance}. To see what Kubernetes stores for its responses,
 *       use {@link io.github.csihealth.testkit.kubelet.FakeKubelet}.
 *   <li>To test code that calls a driver, use {@link
 *       io.github.csihealth.testkit.driver.FakeDriver}.
 *   <li>To test code that calls Kubernetes, use {@link
 *       io.github.csihealth.testkit.apiserver.InMemoryApiServer}.
 *   <li>To control time, use {@link ManualClock}.
 *   <li>To inject these fakes into JUnit tests, use {@link
 *       io.github.csihealth.testkit.junit.CsiHealthExtension}.
 *   <li>To write jqwik properties, use {@link
 *       io.github.csihealth.testkit.arbitraries.HealthArbitraries} for health values, and {@link
 *       io.github.csihealth.testkit.cluster} for whole clusters and their histories.
 *   <li>To assert on health with AssertJ, use {@link
 *       io.github.csihealth.testkit.assertions.HealthAssertions}.
 * </ul>
 */
@NullMarked
package io.github.csihealth.testkit;

import org.jspecify.annotations.NullMarked;
