package io.github.csihealth.examples.remediator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;

/** A health monitor that runs only during {@link #poll}, on a clock that skips its delays. */
final class Monitor {

  /** What {@link Database#failDisk} stores. */
  static final VolumeHealthReport FAILED =
      VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", ""));

  private static final Duration HEARTBEAT_RENEWAL_DELAY = Duration.ofSeconds(20);

  private final KubernetesClient client;
  private final ClaimHealthController controller;
  private Instant now;

  /** Creates a monitor with its heartbeat Lease in this namespace, and a clock that is behind. */
  Monitor(KubernetesClient client, String driver, String namespace, Duration behind) {
    this(client, ClaimHealthController.builder(driver), namespace, behind);
  }

  /** Returns a monitor that keeps health in the annotation, if the PVC has it there. */
  static Monitor withAnnotations(KubernetesClient client, String driver, String namespace) {
    return new Monitor(
        client, ClaimHealthController.builder(driver).annotations(true), namespace, Duration.ZERO);
  }

  private Monitor(
      KubernetesClient client,
      ClaimHealthController.Builder builder,
      String namespace,
      Duration behind) {
    this.client = client;
    controller = builder.heartbeat(namespace, /* pollInterval= */ Duration.ofMinutes(1)).build();
    now = Instant.now().minus(behind);
  }

  /** Stores this report for the volume with this handle, and renews the heartbeat. */
  void poll(VolumeHealthReport report, String handle) {
    var json = client.getKubernetesSerialization();
    for (var volume : client.persistentVolumes().list().getItems()) {
      controller.observe(PersistentVolume.parse(json.asJson(volume)));
    }
    for (var claim : client.persistentVolumeClaims().inAnyNamespace().list().getItems()) {
      controller.observe(Claim.parse(json.asJson(claim)));
    }
    now = now.plus(HEARTBEAT_RENEWAL_DELAY);
    controller.report(Map.of(handle, report), now);
    controller.confirm(handle::equals, now, now);
    controller.sendDue(this::send, () -> now);
  }

  private ApiAnswer send(ControllerRequest request) throws Exception {
    var http = client.getHttpClient();
    var builder =
        http.newHttpRequestBuilder().uri(client.getMasterUrl() + request.path().substring(1));
    if (!request.body().isEmpty()) {
      builder.method(request.method(), request.contentType(), request.body());
    }
    var response = http.sendAsync(builder.build(), String.class).get();
    return new ApiAnswer(response.code(), response.headers(), response.body());
  }
}
