/**
 * Evidence for acting on health: ages, outages, workloads and budgets. Not API; may change in any
 * release.
 *
 * <p>Tests: {@code ObservedFailuresTest}, {@code ActionDeciderTest}, {@code ConditionAgesTest},
 * {@code ReplacementDecisionEvidenceTest}, {@code ReplacementDecisionOutageTest} and {@code
 * ReplacementDecisionWorkloadTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.operator.internal.safety;
