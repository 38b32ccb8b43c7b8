/**
 * The parts of converting between CSI messages and reports that several packages share: CSI's
 * statuses and text limits, and the legacy VolumeCondition. Not API; may change in any release.
 *
 * <p>Tests: {@code HealthMappingTest}, {@code HealthMappingToMessageTest} and {@code
 * FailedCheckTest}.
 */
@NullMarked
package io.github.csihealth.csi.internal.mapping;

import org.jspecify.annotations.NullMarked;
