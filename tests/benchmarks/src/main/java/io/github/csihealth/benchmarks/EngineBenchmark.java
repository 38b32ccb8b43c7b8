package io.github.csihealth.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.Maps;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.ControllerSnapshot;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Measures {@link ClaimHealthController} alone: all volumes fail, and get their patch and Event on
 * a simulated clock.
 */
public final class EngineBenchmark {
  private static final String DRIVER = "disk.example.com";
  private static final JsonMapper JSON = new JsonMapper();

  private final ClaimHealthController controller =
      ClaimHealthController.builder(DRIVER)
          .rateLimit(1000, 1000)
          .heartbeat("storage", Duration.ofHours(1))
          .eventHistory(false)
          .log((_, _) -> {})
          .build();
  private Instant now = Instant.parse("2026-01-01T00:00:00Z");
  private int patches;

  private EngineBenchmark() {}

  /**
   * Takes the largest number of PVCs, 1,000,000 by default, and compares it with a tenth and a
   * hundredth.
   */
  public static void main(String[] args) throws InterruptedException {
    int largest = args.length == 0 ? 1_000_000 : Integer.parseInt(args[0]);
    new EngineBenchmark().run(largest / 10); // Warms the JVM up.
    System.out.println("     PVCs   patches    Events  us per PVC  bytes per PVC");
    for (int claims : List.of(largest / 100, largest / 10, largest)) {
      measure(claims);
    }
  }

  private static void measure(int claims) throws InterruptedException {
    long before = HeldMemory.used();
    long start = System.nanoTime();
    var benchmark = new EngineBenchmark();
    benchmark.run(claims);
    long nanos = System.nanoTime() - start;
    long held = HeldMemory.used() - before;
    ControllerSnapshot result = benchmark.controller.snapshot();
    System.out.printf(
        "%9d %9d %9d %11d %14d%n",
        claims, result.writesTotal(), result.eventsTotal(), nanos / 1000 / claims, held / claims);
  }

  private void run(int claims) {
    for (int i = 0; i < claims; i++) {
      String name = "pvc-" + i;
      controller.observe(
          new PersistentVolume(name, DRIVER, name, name, true, Set.of(), VolumeMode.FILESYSTEM));
      controller.observe(
          new Claim("shop", name, name, "1", name, true, VolumeHealthStatus.ABSENT, List.of()));
    }
    controller.report(
        Maps.toMap(
            controller.volumes(),
            volume ->
                VolumeHealthReport.of(VolumeHealthCondition.abnormal("1 of 3 replicas is down"))),
        now);
    controller.confirm(volume -> true, now, now);
    while (patches < claims) {
      controller.sendDue(this::respond, () -> now);
      now = controller.nextWakeUp().orElseThrow();
    }
  }

  private ApiAnswer respond(ControllerRequest request) throws IOException {
    if (request.path().contains("/leases")) {
      return new ApiAnswer(200, Map.of(), "{\"metadata\": {\"resourceVersion\": \"1\"}}");
    }
    if (request.path().contains("/events")) {
      return new ApiAnswer(201, Map.of(), request.body());
    }
    JsonNode claim = JSON.readTree(request.body());
    String name = claim.at("/metadata/uid").asText();
    claim
        .withObject("/metadata")
        .put("namespace", "shop")
        .put("name", name)
        .put("resourceVersion", "2");
    claim.withObject("/spec").put("volumeName", name);
    claim.withObject("/status").put("phase", "Bound");
    controller.observe(Claim.fromTree(claim));
    patches++;
    return new ApiAnswer(200, Map.of(), claim.toString());
  }
}
