package io.github.csihealth.compatibility;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.HealthController;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.support.HttpSender;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;

/** Runs a controller against an API server, from half a minute after a release stored something. */
abstract class ControllerFixture {

  static final String DRIVER = "disk.csi.example.com";
  static final Instant STORED_AT = Instant.parse("2026-01-02T03:04:05Z");

  static final String CLAIM =
      """
      {"kind": "PersistentVolumeClaim",
       "metadata": {"namespace": "shop", "name": "orders", "uid": "%s", "resourceVersion": "%s",
         "finalizers": ["kubernetes.io/pvc-protection"],
         "annotations": {"pv.kubernetes.io/bind-completed": "yes",
           "pv.kubernetes.io/bound-by-controller": "yes",
           "volume.kubernetes.io/storage-provisioner": "disk.csi.example.com"}},
       "spec": {"volumeName": "pv-1"}, "status": {"phase": "Bound"}}
      """;

  static final String VOLUME =
      """
      {"kind": "PersistentVolume",
       "metadata": {"name": "pv-1", "finalizers": ["kubernetes.io/pv-protection"],
         "annotations": {"pv.kubernetes.io/provisioned-by": "disk.csi.example.com"}},
       "spec": {"csi": {"driver": "disk.csi.example.com", "volumeHandle": "vol-1"},
                "claimRef": {"namespace": "shop", "name": "orders", "uid": "%s"}},
       "status": {"phase": "Bound"}}
      """;

  @AutoClose final InMemoryApiServer server = InMemoryApiServer.start();
  final List<String> writes = new ArrayList<>();
  Instant now = STORED_AT.plusSeconds(30);

  ClaimHealthController start(ClaimHealthController.Builder options) {
    ClaimHealthController controller = options.build();
    controller.observe(Claim.parse(server.create(CLAIM.formatted("uid-1", ""))));
    controller.observe(PersistentVolume.parse(server.create(VOLUME.formatted("uid-1"))));
    sendAfter(Duration.ZERO, controller);
    return controller;
  }

  void sendAfter(Duration time, HealthController controller) {
    now = now.plus(time);
    controller.sendDue(this::send, () -> now);
  }

  private ApiAnswer send(ControllerRequest request) throws IOException, InterruptedException {
    if (!request.method().equals("GET")) {
      writes.add(request.toString());
    }
    return new HttpSender(server.url()).send(request);
  }

  List<String> events() {
    return server.list("events").stream()
        .map(ControllerFixture::json)
        .map(event -> event.path("reason").asText() + " " + event.path("count"))
        .toList();
  }

  static String ofOtherVolume(String object) {
    return object.replace("orders", "media").replace("pv-1", "pv-2").replace("vol-1", "vol-2");
  }

  static JsonNode json(String text) {
    try {
      return new JsonMapper().readTree(text);
    } catch (IOException e) {
      throw new AssertionError(text, e);
    }
  }
}
