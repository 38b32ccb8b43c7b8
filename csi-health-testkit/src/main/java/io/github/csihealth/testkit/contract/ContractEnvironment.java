package io.github.csihealth.testkit.contract;

import com.google.common.base.Ascii;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.grpc.Channel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a controller under test connects to: an API server of Kubernetes v1.37, and a CSI driver or
 * a vendor API.
 */
public final class ContractEnvironment {
  private static final int MAX_REJECTIONS = 5;

  final InMemoryApiServer server = InMemoryApiServer.start();
  final Backend backend;
  private final Path kubeconfig =
      Files.writeString(Files.createTempFile("kubeconfig", ""), server.kubeconfig());

  /** What the server has rejected in this history, the latest last. */
  private final Set<String> rejections = new LinkedHashSet<>();

  /** The rules about reads whose situation the controller has met. */
  final Set<ContractRule> met = ConcurrentHashMap.newKeySet();

  /** Whether the controller has ever changed the health of a PVC. */
  volatile boolean hasStoredHealth;

  private volatile @Nullable Instant simulatedTime;
  private volatile boolean isClockRead;

  ContractEnvironment(String driverName) throws IOException {
    backend = new Backend(driverName);
  }

  /** Such as {@code http://127.0.0.1:40123}. It needs no credentials. */
  public String apiServerUrl() {
    return server.url();
  }

  /** A kubeconfig file for the API server. */
  public Path kubeconfig() {
    return kubeconfig;
  }

  /** The {@code spec.csi.driver} of the PVs to monitor. */
  public String driverName() {
    return backend.driver.name();
  }

  /** The CSI driver's address for a flag such as {@code --csi-address}, as {@code unix:///path}. */
  public String driverAddress() {
    return "unix://" + driverEndpoint().path();
  }

  /** The socket of the CSI driver. */
  public UnixEndpoint driverEndpoint() {
    return backend.driver.endpoint();
  }

  /** A channel to the CSI driver. */
  public Channel driverChannel() {
    return backend.driver.channel();
  }

  /**
   * The conditions of every volume by its handle, for a controller without CSI. Call it from your
   * stub of the vendor API; each call counts as a poll. Serve the status {@code UNKNOWN} as a state
   * that your controller does not know. Now and then a call omits volumes, as listings do.
   *
   * @throws IOException while the vendor API is to fail
   */
  public Map<String, List<VolumeHealthCondition>> vendorHealth() throws IOException {
    return backend.vendorHealth();
  }

  /** A simulated clock for a stepped controller, and the system clock for others. */
  public Clock clock() {
    InstantSource source =
        () -> {
          isClockRead = true;
          return now();
        };
    return source.withZone(ZoneOffset.UTC);
  }

  boolean isTimeSimulated() {
    return isClockRead && simulatedTime != null;
  }

  /** The time by the clock that the controller uses. */
  Instant now() {
    return isTimeSimulated() ? Objects.requireNonNull(simulatedTime) : Instant.now();
  }

  void advance(Duration time) {
    simulatedTime = now().plus(time);
  }

  /** Forgets the requests, but not the rejections. */
  void beginStep() {
    rejections.addAll(server.rejections());
    server.clearRequests();
    server.clearFaults();
  }

  void endHistory() {
    server.clearRequests();
    rejections.clear();
    backend.reset();
    server.setVolumeHealthEnabled(true);
    server.setUnusualReads(false);
  }

  String describeRejections() {
    rejections.addAll(server.rejections());
    return rejections.isEmpty()
        ? ""
        : rejections.stream()
            .skip(Math.max(0, rejections.size() - MAX_REJECTIONS))
            .map(rejection -> "\n  " + Ascii.truncate(rejection, 600, "..."))
            .collect(Collectors.joining("", "\nThe API server has rejected:", ""));
  }

  void close() throws IOException {
    server.clearFaults();
    server.close();
    backend.driver.close();
    Files.delete(kubeconfig);
  }
}
