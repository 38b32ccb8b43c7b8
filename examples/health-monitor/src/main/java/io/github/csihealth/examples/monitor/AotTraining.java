package io.github.csihealth.examples.monitor;

import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.examples.monitor.telemetry.Logs;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.time.Instant;
import javax.crypto.Cipher;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * The training run for the image's AOT cache. It runs the sidecar between a fake driver and a fake
 * cluster, so that the cache has the classes that the sidecar loads. The run exits with 0 once an
 * Event arrives.
 */
final class AotTraining {

  /** Generous, because image builds for other CPU architectures are slow. */
  private static final Duration TIMEOUT = Duration.ofMinutes(5);

  private AotTraining() {}

  public static void main(String[] args)
      throws GeneralSecurityException, IOException, InterruptedException {
    Logs.silence();
    loadTls();
    var driver = FakeDriver.start();
    var server = InMemoryApiServer.start(KubernetesVersion.V1_37);
    // An unhealthy volume with a bound PVC makes the sidecar emit an Event.
    server.boundClaim("shop", "orders", driver.name(), "vol");
    driver.setHealth(
        "vol", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "ReplicaDown", "1 of 3"));
    Path kubeconfig =
        Files.writeString(Files.createTempFile("training", ".yaml"), server.kubeconfig());
    kubeconfig.toFile().deleteOnExit();
    String[] sidecarArgs = {
      "run",
      "--csi-address=" + driver.endpoint(),
      "--kubeconfig=" + kubeconfig,
      "--http-endpoint=127.0.0.1:0",
      "--leader-election",
      "--leader-election-namespace=default"
    };
    new Thread(() -> HealthMonitor.main(sidecarArgs)).start();
    Instant deadline = Instant.now().plus(TIMEOUT);
    while (server.list("events").isEmpty() && Instant.now().isBefore(deadline)) {
      Thread.sleep(20);
    }
    int exitCode = server.list("events").isEmpty() ? 1 : 0;
    driver.close(); // Removes the driver's socket file.
    System.exit(exitCode);
  }

  /**
   * Loads the TLS classes. The fake cluster does not use TLS, but writing the first handshake
   * message loads most of them.
   */
  private static void loadTls() throws GeneralSecurityException, IOException {
    SSLEngine client = SSLContext.getDefault().createSSLEngine();
    client.setUseClientMode(true);
    client.wrap(
        ByteBuffer.allocate(0), ByteBuffer.allocate(client.getSession().getPacketBufferSize()));
    Cipher.getInstance("ChaCha20-Poly1305"); // Loads the cipher that the monitor prefers.
  }
}
