/**
 * Conformance checks for the health RPCs of a CSI driver in any language. The rules cover the CSI
 * specification, and what Kubernetes needs to store the reported health.
 *
 * <h2>Where to start</h2>
 *
 * <ul>
 *   <li>To run the rules as JUnit tests, extend {@link DriverConformanceTest}.
 *   <li>To run them without JUnit, use {@link DriverConformance}.
 *   <li>To make volumes unhealthy, as most rules require, implement {@link FaultInjector}.
 * </ul>
 *
 * <h2>Values</h2>
 *
 * <p>Each rule produces a {@link RuleResult} with a {@link Verdict}.
 */
@NullMarked
package io.github.csihealth.testkit.conformance;

import org.jspecify.annotations.NullMarked;
