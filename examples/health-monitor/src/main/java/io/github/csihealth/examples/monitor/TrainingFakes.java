package io.github.csihealth.examples.monitor;

import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.examples.monitor.telemetry.Logs;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;

/**
 * The fake driver and the fake cluster of {@link AotTraining}. The process prints three lines: the
 * driver's address, the path of a kubeconfig, and later whether an Event has arrived. It exits when
 * its input ends, so that the sidecar can stop first.
 */
final class TrainingFakes {

  /** Generous, because image builds for other CPU architectures are slow. */
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private TrainingFakes() {}

  public static void main(String[] args) throws IOException, InterruptedException {
    Logs.silence();
    var driver = FakeDriver.start();
    var server = InMemoryApiServer.start(KubernetesVersion.V1_37);
    // An unhealthy volume with a bound PVC makes the sidecar emit an Event.
    server.boundClaim("shop", "orders", driver.name(), "vol");
    driver.setHealth(
        "vol", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "ReplicaDown", "1 of 3"));
    Path kubeconfig =
        Files.writeString(Files.createTempFile("training", ".yaml"), server.kubeconfig());
    kubeconfig.toFile().deleteOnExit();
    System.out.println(driver.endpoint());
    System.out.println(kubeconfig);
    Instant deadline = Instant.now().plus(TIMEOUT);
    while (server.list("events").isEmpty() && Instant.now().isBefore(deadline)) {
      Thread.sleep(20);
    }
    System.out.println(!server.list("events").isEmpty());
    System.in.transferTo(OutputStream.nullOutputStream());
    driver.close(); // Removes the driver's socket file.
    System.exit(0);
  }
}
