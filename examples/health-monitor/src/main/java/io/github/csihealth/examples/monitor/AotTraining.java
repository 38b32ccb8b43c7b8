package io.github.csihealth.examples.monitor;

import static java.util.Objects.requireNonNull;

import io.github.csihealth.examples.monitor.telemetry.Logs;
import java.io.BufferedReader;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import javax.crypto.Cipher;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;

/**
 * The training run for the image's AOT cache. It runs the sidecar between a fake driver and a fake
 * cluster, so that the cache has the classes that the sidecar loads. The run exits with 0 once an
 * Event arrives.
 */
final class AotTraining {

  private AotTraining() {}

  public static void main(String[] args) throws GeneralSecurityException, IOException {
    Logs.silence();
    loadTls();
    BufferedReader fakes = startFakes().inputReader();
    String address = requireNonNull(fakes.readLine(), "the fakes have not started");
    String kubeconfig = fakes.readLine();
    String[] sidecarArgs = {
      "run",
      "--csi-address=" + address,
      "--kubeconfig=" + kubeconfig,
      "--http-endpoint=127.0.0.1:0",
      "--leader-election",
      "--leader-election-namespace=default"
    };
    new Thread(() -> HealthMonitor.main(sidecarArgs)).start();
    boolean hasEvent = Boolean.parseBoolean(fakes.readLine());
    System.exit(hasEvent ? 0 : 1);
  }

  /** Starts the fakes in another JVM, or their classes would take memory in every sidecar. */
  private static Process startFakes() throws IOException {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String classPath = System.getProperty("java.class.path");
    return new ProcessBuilder(
            java, "-XX:TieredStopAtLevel=1", "-cp", classPath, TrainingFakes.class.getName())
        .redirectError(Redirect.INHERIT)
        .start();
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
