package io.github.csihealth.examples.monitor.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multimap;
import io.github.csihealth.examples.monitor.node.lease.NodeReport;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.runtime.LeaderElection;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** The Events and Leases that the program creates. */
final class ObjectNames {
  private final Multimap<String, String> sections = LinkedHashMultimap.create();

  private ObjectNames() {}

  /** Returns the lines that {@link ReleasedNamesTest} compares, by their heading. */
  static Multimap<String, String> collect() {
    var names = new ObjectNames();
    names.addEvents();
    names.addEventsOfNodes();
    names.addLeases();
    return names.sections;
  }

  private void addEvents() {
    String driver = "disk.csi.example.com";
    var controller = ClaimHealthController.forDriver(driver);
    try (var server = InMemoryApiServer.start()) {
      server.boundClaim("shop", "data", driver, "vol");
      controller.observe(server.claim("shop", "data"));
      controller.observe(PersistentVolume.parse(server.list("persistentvolumes").get(0)));
    }
    // Each of these reports causes an Event with another reason.
    for (Runnable report :
        List.<Runnable>of(
            () ->
                controller.report(
                    "vol",
                    VolumeHealthReport.of(VolumeHealthCondition.abnormal("")),
                    Instant.EPOCH),
            () -> controller.report("vol", VolumeHealthReport.HEALTHY, Instant.EPOCH),
            () -> controller.report("vol", VolumeHealthReport.UNKNOWN, Instant.EPOCH),
            () -> controller.report("vol", VolumeHealthReport.HEALTHY, Instant.EPOCH),
            () -> controller.reportMissing(List.of("vol"), Instant.EPOCH))) {
      report.run();
      controller.sendDue(request -> addEvent(request, "for driver " + driver), () -> Instant.EPOCH);
    }
  }

  private void addEventsOfNodes() {
    var controller = NodeHealthController.builder("node").build();
    var slow = new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Slow", "");
    for (var report : List.of(StorageHealthReport.of(slow), StorageHealthReport.HEALTHY)) {
      controller.reportStorage("driver", report, Instant.EPOCH);
      controller.sendDue(request -> addEvent(request, "for the node agent"), () -> Instant.EPOCH);
    }
  }

  /** Plays the API server, and records the Event if the request creates one. */
  private ApiAnswer addEvent(ControllerRequest request, String sender) throws IOException {
    if (request.method().equals("POST")) {
      JsonNode event = new JsonMapper().readTree(request.body());
      sections.put(
          "Events",
          "%s (%s)".formatted(event.path("reason").asText(), event.path("type").asText()));
      sections.put(
          "Events", "from %s (%s)".formatted(event.at("/source/component").asText(), sender));
    }
    return new ApiAnswer(200, Map.of(), request.body());
  }

  private void addLeases() {
    for (String driver : List.of("disk.csi.example.com", "Disk_1.example.com")) {
      sections.put(
          "Leases", LeaderElection.defaultLeaseName(driver) + " (for driver " + driver + ")");
      sections.put(
          "Leases",
          Heartbeat.leaseName(driver, /* shard= */ "") + " (heartbeat of driver " + driver + ")");
    }
    sections.put("Leases", NodeReport.LEASE_PREFIX + "node-1 (for the agent on node-1)");
  }
}
