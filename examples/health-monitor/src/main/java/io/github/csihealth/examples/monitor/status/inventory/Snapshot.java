package io.github.csihealth.examples.monitor.status.inventory;

import java.time.Instant;
import java.util.List;
import java.util.Set;

/**
 * What could be read from a cluster or a dump.
 *
 * @param kinds the kinds that were read
 * @param time when the Leases were read
 * @param isLive whether it is from a cluster and not a dump. Only then is an absent object of these
 *     kinds known to be deleted
 * @param gaps what is missing, and what to do
 * @param errors gaps that make the command fail
 */
public record Snapshot(
    Inventory objects,
    Set<Kind> kinds,
    Instant time,
    boolean isLive,
    List<Gap> gaps,
    List<String> errors) {}
