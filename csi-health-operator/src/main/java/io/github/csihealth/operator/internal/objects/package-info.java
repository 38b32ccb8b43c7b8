/**
 * Reads the fields that only an operator needs from the JSON of Kubernetes objects. Not API; may
 * change in any release.
 *
 * <p>Tests: {@code QuantitiesTest}, {@code ReplacementObstaclesTest} and {@code
 * ReplacementDecisionWorkloadTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.operator.internal.objects;
