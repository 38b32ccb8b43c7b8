package io.github.csihealth.operator;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A real health monitor for a {@link Shop}. It writes only its heartbeat, and only when it polls.
 * Its driver reports each PVC's stored health, unless a test says otherwise.
 */
public final class ShopMonitor {
  private final Shop shop;
  private final Map<String, VolumeHealthReport> reports = new HashMap<>();
  private final Set<String> failingChecks = new HashSet<>();
  private final Set<String> deselected = new HashSet<>();
  private boolean isRunning = true;

  /**
   * A pause of over two intervals between polls would look like an outage of the backend. The
   * default is so long that no test causes such a pause by accident.
   */
  private Duration pollInterval = Duration.ofDays(10);

  private Consumer<ObjectNode> editHeartbeat = lease -> {};

  ShopMonitor(Shop shop) {
    this.shop = shop;
  }

  public void stop() {
    isRunning = false;
  }

  public void setPollInterval(Duration pollInterval) {
    this.pollInterval = pollInterval;
  }

  /** Changes each later heartbeat before it is stored. */
  public void editHeartbeats(Consumer<ObjectNode> edit) {
    editHeartbeat = edit;
  }

  public void setReport(String claim, VolumeHealthReport report) {
    reports.put(claim, report);
  }

  public void failCheckOf(String claim) {
    failingChecks.add(claim);
  }

  public void repairChecks() {
    failingChecks.clear();
  }

  /** Takes the PVCs out of the monitor's selector, so that its heartbeat does not cover them. */
  public void deselect(String... claims) {
    deselected.addAll(List.of(claims));
  }

  /** Starts a new controller, which polls once and continues the heartbeat. */
  public void poll() {
    if (!isRunning) {
      return;
    }
    var controller =
        ClaimHealthController.builder(Shop.DRIVER)
            .eventHistory(false)
            .heartbeat("storage", pollInterval)
            .build();
    var byHandle = new HashMap<String, VolumeHealthReport>();
    shop.all(Resource.VOLUMES)
        .forEach(volume -> controller.observe(PersistentVolume.fromTree(volume)));
    for (JsonNode json : shop.all(Resource.CLAIMS)) {
      Claim claim = Claim.fromTree(json);
      VolumeHealthReport report =
          reports.getOrDefault(claim.name(), VolumeHealthReport.of(claim.health().conditions()));
      if (!deselected.contains(claim.name())) {
        controller.observe(claim);
      }
      if (!failingChecks.contains(claim.name())) {
        byHandle.put(claim.uid(), report); // In a Shop, a volume's handle is its PVC's UID.
      }
    }
    controller.report(byHandle, shop.now());
    controller.confirm(byHandle::containsKey, /* pollStart= */ shop.now(), shop.now());
    controller.sendDue(this::respond, () -> shop.now());
  }

  /** Serves only the Lease. Patches are rejected, so that only a test changes stored health. */
  private ApiAnswer respond(ControllerRequest request) {
    if (!request.path().contains("/leases")) {
      return new ApiAnswer(403, Map.of(), "{}");
    }
    if (!request.method().equals("GET")) {
      var lease = (ObjectNode) Response.parse(request.body());
      editHeartbeat.accept(lease);
      shop.put(Resource.HEARTBEATS, lease);
    }
    return new ApiAnswer(
        shop.heartbeat() == null ? 404 : 200, Map.of(), String.valueOf(shop.heartbeat()));
  }
}
