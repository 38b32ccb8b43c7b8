package io.github.csihealth.examples.controller;

import static java.util.concurrent.TimeUnit.SECONDS;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.RecoveryTracker;
import io.github.csihealth.runtime.Fabric8;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A whole controller on fabric8 informers, which calls a CSI driver itself. */
final class InformerController {
  private static final Logger LOG = LoggerFactory.getLogger(InformerController.class);

  private InformerController() {}

  /** Runs until the thread is interrupted. */
  static void run(KubernetesClient client, Channel channel, String driver, Duration interval)
      throws InterruptedException {
    var controller = ClaimHealthController.builder(driver).heartbeat("storage", interval).build();
    var tracker = RecoveryTracker.of();
    var api = Fabric8.api(client);
    var json = client.getKubernetesSerialization();
    try (var pvcs = client.persistentVolumeClaims().inAnyNamespace().inform();
        var pvs = client.persistentVolumes().inform()) {
      Instant nextPoll = Instant.MIN;
      while (pvcs.isRunning() && pvs.isRunning()) {
        controller.observeAll(
            pvcs.getStore().list().stream().map(json::asJson).map(Claim::parse).toList(),
            pvs.getStore().list().stream().map(json::asJson).map(PersistentVolume::parse).toList());
        Instant start = Instant.now();
        if (start.isAfter(nextPoll)) {
          var reports = poll(tracker, channel, controller);
          controller.report(reports, Instant.now());
          controller.confirm(reports::containsKey, start, Instant.now());
          nextPoll = Instant.now().plus(interval);
        }
        // A PVC that has changed is stale until it is observed again.
        Instant end = Collections.min(List.of(nextPoll, Instant.now().plusSeconds(10)));
        do {
          controller.sendDue(
              r -> api.send(r.method(), r.path(), r.contentType(), r.body()), Instant::now);
          Instant next = controller.nextWakeUp().filter(end::isAfter).orElse(end);
          Thread.sleep(Math.max(1, Instant.now().until(next).toMillis()));
        } while (Instant.now().isBefore(end));
      }
    }
    throw new IllegalStateException("an informer has stopped");
  }

  private static Map<String, VolumeHealthReport> poll(
      RecoveryTracker tracker, Channel channel, ClaimHealthController controller) {
    var poll = tracker.startPoll(controller.volumes());
    try {
      var stub = ControllerGrpc.newBlockingStub(channel).withDeadlineAfter(60, SECONDS);
      var request = ControllerListVolumeHealthRequest.newBuilder();
      do {
        var page = stub.controllerListVolumeHealth(request.build());
        page.getEntriesList().forEach(e -> poll.listed(e.getVolumeId(), HealthMapping.toReport(e)));
        poll.pageEnded(page.getNextToken());
        request.setStartingToken(page.getNextToken());
      } while (!request.getStartingToken().isEmpty());
    } catch (StatusRuntimeException e) {
      poll.listFailed();
      LOG.warn("cannot list volume health: {}", e.getStatus());
    }
    for (String volume : poll.volumesToCall(controller.unhealthyVolumes())) {
      call(poll, channel, volume);
    }
    return poll.finish();
  }

  private static void call(RecoveryTracker.Poll poll, Channel channel, String volume) {
    var stub = ControllerGrpc.newBlockingStub(channel).withDeadlineAfter(10, SECONDS);
    var request = ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(volume).build();
    try {
      var health = stub.controllerGetVolumeHealth(request).getVolumeHealth();
      poll.callSucceeded(volume, HealthMapping.toReport(health));
    } catch (StatusRuntimeException e) {
      switch (e.getStatus().getCode()) {
        case UNIMPLEMENTED, RESOURCE_EXHAUSTED -> poll.callRejected(volume);
        default -> poll.callFailed(volume);
      }
      LOG.warn("cannot get the health of {}: {}", volume, e.getStatus());
    }
  }
}
