/**
 * What an operator's watches have shown: PVCs, pods, heartbeats, and the health of workloads. Not
 * API; may change in any release.
 *
 * <p>Tests: {@code WorkloadHealthViewTest} and {@code ReplacementDecisionEvidenceTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.operator.internal.view;
