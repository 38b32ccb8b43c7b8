package io.github.csihealth.csi.driver;

import io.github.csihealth.model.VolumeHealthReport;
import java.util.Map;
import java.util.Set;

/**
 * The result of one call of the {@link HealthService#list} source.
 *
 * @param reports the sanitized reports by volume ID, including the healthy ones
 * @param created the IDs from {@link HealthService#createdVolumes}; empty if that is not set
 * @param startNanos when the call began. Its age counts from then, as its oldest report may
 */
record Scan(Map<String, VolumeHealthReport> reports, Set<String> created, long startNanos) {}
