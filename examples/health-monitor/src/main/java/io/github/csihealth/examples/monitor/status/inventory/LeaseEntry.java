package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.examples.monitor.base.JsonFields;
import io.github.csihealth.examples.monitor.node.lease.NodeReport;
import io.github.csihealth.reconcile.Heartbeat;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The part of a Lease that {@code status} keeps.
 *
 * @param holder empty if it has been released
 * @param renewTime the epoch if it has no valid one
 * @param report present if it is a node agent's Lease
 */
public record LeaseEntry(
    String namespace,
    String name,
    String holder,
    Instant renewTime,
    Duration duration,
    List<Heartbeat> heartbeats,
    Optional<NodeReport> report) {

  static LeaseEntry of(JsonNode json) {
    JsonNode spec = json.path("spec");
    return new LeaseEntry(
        json.at("/metadata/namespace").asText(),
        json.at("/metadata/name").asText(),
        spec.path("holderIdentity").asText(""),
        JsonFields.parseTime(spec.path("renewTime").asText()).orElse(Instant.EPOCH),
        Duration.ofSeconds(spec.path("leaseDurationSeconds").asInt()),
        Heartbeat.parseList(json.toString()),
        NodeReport.fromLease(json));
  }

  /**
   * Whether the Lease has a holder, and was renewed within its duration. A renewal that is further
   * than that in the future does not count either.
   */
  public boolean isHeld(Instant now) {
    return !holder.isEmpty() && Duration.between(renewTime, now).abs().compareTo(duration) < 0;
  }

  /** Whether the Lease has an unexpired node report or heartbeat at this time. */
  public boolean hasLiveReportOrHeartbeat(Instant now) {
    return (report.isPresent() && isHeld(now))
        || heartbeats.stream().anyMatch(heartbeat -> !heartbeat.isExpired(now));
  }
}
