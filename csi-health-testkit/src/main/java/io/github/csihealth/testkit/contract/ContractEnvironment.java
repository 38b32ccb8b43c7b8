package io.github.csihealth.testkit.contract;

import com.google.common.base.Ascii;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.internal.ServerInternals;
import io.github.csihealth.testkit.internal.backend.Backend;
import io.github.csihealth.testkit.internal.outage.RequestHooks;
import io.grpc.Channel;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The simulated services to which {@link ControllerContract#start} connects your controller: a
 * Kubernetes v1.37 API server, a clock, and a source of health. The source is either a CSI driver,
 * or {@link #vendorHealth} for a controller that polls a vendor API.
 *
 * <p>These services fail as real ones do; {@link #apiServerUrl} and {@link #driverChannel} list the
 * faults. Each fault also occurs as an outage that hits several PersistentVolumeClaims (PVCs). An
 * outage begins before the controller starts or later, it happens once or lasts for 20 polls, and
 * reports may change meanwhile. A stepped controller on the simulated {@link #clock} meets every
 * combination. Other controllers meet the hardest ones, for about 1.5 seconds each.
 */
public final class ContractEnvironment {
  private static final int MAX_REJECTIONS = 5;
  private static final int MAX_REJECTION_LENGTH = 600;

  /**
   * Matches the 404s that a correct controller gets: it reads its Lease before creating it, and it
   * can do without access reviews.
   */
  private static final Pattern HARMLESS_REJECTION =
      Pattern.compile(
          "^(GET /apis/coordination\\S+/leases/\\S+|POST \\S+/selfsubjectaccessreviews) -> 404");

  private final InMemoryApiServer server = InMemoryApiServer.start(KubernetesVersion.V1_37);
  private final Backend backend;
  private final Path kubeconfig =
      Files.writeString(Files.createTempFile("kubeconfig", ""), server.kubeconfig());

  private final ContractClock time = new ContractClock();
  private final Observations observations = new Observations();

  /** How many requests the server had recorded when the current step began. */
  private volatile int requestsBeforeStep;

  ContractEnvironment(String driverName) throws IOException {
    backend = new Backend(driverName);
  }

  /**
   * Returns the URL of the API server, such as {@code http://127.0.0.1:40123}. It needs no
   * credentials. The tests confront the controller with these situations:
   *
   * <ul>
   *   <li>PersistentVolumes (PVs) are static or provisioned. Some have no {@code spec.csi} or no
   *       PVC, or share a volume.
   *   <li>PVCs are bound late, are recreated, or share a name across namespaces. They may be
   *       Terminating or being expanded while they are in use.
   *   <li>Watches end, expire and send bookmarks. Lists have short and empty pages.
   *   <li>Reads fail, and can get a 503.
   *   <li>Writes can get a 403, 409, 429 or 500, or lose their response, and the feature gate can
   *       be disabled.
   * </ul>
   */
  public String apiServerUrl() {
    return server.url();
  }

  /** Returns the path of a kubeconfig file for the API server. */
  public Path kubeconfig() {
    return kubeconfig;
  }

  /**
   * Returns the name of the CSI driver, which is the {@code spec.csi.driver} of the
   * PersistentVolumes to monitor.
   */
  public String driverName() {
    return backend.driver().name();
  }

  /**
   * Returns the CSI driver's address in the form {@code unix:///path}, for a flag such as {@code
   * --csi-address}.
   */
  public String driverAddress() {
    return "unix://" + backend.driver().endpoint().path();
  }

  /**
   * Returns a gRPC channel to the CSI driver. The driver offers per-volume calls whenever it offers
   * lists, as CSI requires. However the controller connects to it, the driver behaves like this:
   *
   * <ul>
   *   <li>Volumes have each status among the {@linkplain ContractOptions#conditions possible
   *       conditions}, and go through each change from one status to another.
   *   <li>Pages shift, so that lists skip or repeat some of several unhealthy volumes, and may
   *       break off. Meanwhile Get works, fails or is unimplemented.
   *   <li>RPCs fail or hang, and page tokens expire. An RPC with a deadline fails at once instead
   *       of hanging, so a long deadline costs no time.
   * </ul>
   *
   * <p>The controller may {@linkplain ContractRule#ONE_ABSENCE_IS_NO_RECOVERY confirm a recovery}
   * with a per-volume call, or with a second list in a row that omits the volume.
   */
  public Channel driverChannel() {
    return backend.driver().channel();
  }

  /**
   * Returns the conditions of each volume, keyed by volume handle, for a controller that does not
   * use CSI. Call it from your stub of the vendor API; each call counts as a poll.
   *
   * <p>Have your stub translate the status {@code UNKNOWN} into a state that your controller does
   * not recognize. Some calls omit volumes, as real listings do. A healthy volume has an empty
   * list. For such a controller, tests about RPCs are skipped, and messages are not compared.
   *
   * @throws IOException while the contract simulates an outage of the vendor API
   */
  public Map<String, List<VolumeHealthCondition>> vendorHealth() throws IOException {
    return backend.serveVendorApi();
  }

  /**
   * Returns the clock for your controller. It is simulated for a {@linkplain
   * ControllerUnderTest#stepped stepped} controller, and follows the system clock for all others.
   *
   * <p>On the simulated clock, 10 seconds pass between polls. As long as only the reports change, a
   * controller without an informer must store each one {@linkplain
   * ContractRule#REPORTS_ARE_NOT_DELAYED in time}: within six minutes or ten of its own polls,
   * whichever is longer.
   *
   * <p>After a fault or another disturbance, the time between polls grows to 11 minutes, and up to
   * a day during an outage. A controller may back off for up to two hours after an outage, but must
   * then store the latest reports.
   */
  public Clock clock() {
    return time.forController();
  }

  InMemoryApiServer server() {
    return server;
  }

  Backend backend() {
    return backend;
  }

  ContractClock time() {
    return time;
  }

  Observations observations() {
    return observations;
  }

  /** Returns a number that grows when the controller polls or reads the clock. */
  long activity() {
    return time.reads() + backend.polls();
  }

  /**
   * Clears the server's faults, and marks where the requests of a new step begin. The earlier
   * requests stay recorded, because {@link InformerDetector} may not have seen a watch among them
   * yet.
   */
  void beginStep() {
    requestsBeforeStep = server.requests().size();
    server.clearFaults();
  }

  /** Whether this step had a protobuf request for the resource. The server rejects all of those. */
  boolean hasRejectedProtobufFor(String resource) {
    return requestsOfStep()
        .anyMatch(request ->
            request.resource().equals(resource) && request.contentType().endsWith("protobuf"));
  }

  /** Runs the action before the API server handles each matching request of this step. */
  void runBefore(Predicate<ApiRequest> requests, Runnable action) {
    RequestHooks.runBefore(server, requests, request -> action.run());
  }

  Stream<ApiRequest> requestsOfStep() {
    return server.requests().stream().skip(requestsBeforeStep);
  }

  /** Restores the normal behavior of the server and the driver for the next history. */
  void endHistory() {
    observations.endHistory();
    server.clearRequests();
    requestsBeforeStep = 0;
    backend.reset();
    server.setVolumeHealthEnabled(true);
    ServerInternals.of(server).setUnusualReads(false);
  }

  /** Lists the last requests that the server rejected, on new lines. Empty if there are none. */
  String describeRejections() {
    Set<String> rejections = new LinkedHashSet<>(server.rejections());
    rejections.removeIf(HARMLESS_REJECTION.asPredicate());
    if (rejections.isEmpty()) {
      return "";
    }
    return rejections.stream()
        .skip(Math.max(0, rejections.size() - MAX_REJECTIONS))
        .map(rejection -> "\n  " + Ascii.truncate(rejection, MAX_REJECTION_LENGTH, "..."))
        .collect(Collectors.joining("", "\nThe API server has rejected:", ""));
  }

  void close() throws IOException {
    server.clearFaults();
    server.close();
    backend.driver().close();
    Files.delete(kubeconfig);
  }
}
