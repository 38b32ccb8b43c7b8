/**
 * The steps of a reversible replacement of a volume, its record on the old PV, and its checks and
 * deadlines. Not API; may change in any release.
 *
 * <p>Tests: {@code ReplacementEngineTest}, {@code ReplacementOrderTest}, {@code
 * ReplacementObstaclesTest}, {@code ReplacementRetainTest}, {@code ReplacementEvictionTest}, {@code
 * ReplacementClaimCopyTest}, {@code ReplacementOldVolumeTest}, {@code ReplacementDeadlineTest},
 * {@code ReplacementAttentionTest}, {@code ReplacementGatewayTest} and {@code
 * ReplacementResponseTableTest}.
 */
@org.jspecify.annotations.NullMarked
package io.github.csihealth.operator.internal.replace;
