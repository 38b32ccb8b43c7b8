package io.github.csihealth.testkit.kubelet;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.Alpha;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.internal.Reconnects;
import io.github.csihealth.testkit.kubelet.NodeCalls.Plugin;
import io.grpc.Channel;
import io.grpc.ManagedChannel;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the health reporting of one node's kubelet: it polls a CSI driver, and stores the
 * results in the status of pods and of the CSINode. It behaves like the kubelet of its API server's
 * version, v1.37 or v1.38. Use it to test what Kubernetes stores for your driver's responses.
 *
 * <pre>{@code
 * server.boundClaim("shop", "data", driver.name(), "vol-1");
 * server.runPod("shop", "web", "node-a", "data");
 * FakeKubelet kubelet = FakeKubelet.of("node-a", driver.channel(), server);
 *
 * assertEquals(List.of(), kubelet.poll()); // Everything that the driver reported was stored.
 * server.pod("shop", "web").volumeHealth(); // What users see.
 * }</pre>
 *
 * <p>By default, the kubelet uses the system {@linkplain #withClock clock}, gives each RPC a
 * {@linkplain #withTimeout timeout} of two minutes, and sends only a staging path that does not
 * exist, as a real kubelet does after a failed mount. To test a driver that checks its mounts, pass
 * their paths to {@link #withPaths}.
 *
 * <p>It runs no containers and mounts nothing. Unlike a real kubelet v1.38, it polls sequentially,
 * stores healthy conditions without a message, and registers drivers only in {@code spec.drivers}.
 *
 * <p>It has no background threads. Call {@link #poll} once for each minute that passes in your
 * test. This class is thread-safe: {@code poll} and {@link #deregisterDriver} run on the calling
 * thread, and concurrent calls wait for each other.
 *
 * <h2>What health needs to appear</h2>
 *
 * <p>The driver's name is the one that its GetPluginInfo returns, so the channel must serve the
 * Identity service as well as the Node service.
 *
 * <ul>
 *   <li><b>On a pod:</b> the pod's {@code spec.nodeName} is the kubelet's node, the pod has not
 *       terminated, and one of its volumes names a PersistentVolumeClaim (PVC) in its namespace.
 *       That PVC is Bound, and it and its PersistentVolume (PV) refer to each other. The PV's
 *       {@code spec.csi.driver} is the driver's name, and its {@code spec.csi.volumeHandle} is the
 *       volume ID that the driver gets. {@link InMemoryApiServer#boundClaim} and {@link
 *       InMemoryApiServer#runPod(String, String, String, String...) runPod} create such objects.
 *       The kubelet skips all other volumes, including inline CSI volumes. The driver must offer
 *       the node capability GET_VOLUME_HEALTH. Read the result with {@link Pod#volumeHealthOf}, by
 *       the volume's name in the pod. If the pod names one PVC twice, only the first name gets
 *       health, as with a real kubelet.
 *   <li><b>On the CSINode:</b> the driver offers the node capability GET_STORAGE_HEALTH; no pod is
 *       needed. A poll registers the driver in the {@code spec.drivers} of the CSINode with the
 *       node's name, and creates that object if it is missing. Read the result with {@code
 *       server.csiNode(node).storageHealthOf(driverName)}.
 *   <li><b>On a PVC:</b> a kubelet never writes there. Also start a {@code HealthMonitor} from
 *       {@code csi-health-runtime}, with the driver's name, a client for {@link
 *       InMemoryApiServer#url}, and a {@code CsiSource} for the driver's Controller service. It
 *       needs the same PVC and PV, but no pod. It polls in the background, so give it a short
 *       interval, and wait until {@link InMemoryApiServer#claim} has the health.
 * </ul>
 *
 * <p>For a node with several drivers, create a kubelet for each. Each kubelet changes only the
 * health of its own driver's volumes. Poll them one after another: with concurrent polls, one can
 * overwrite what another has just stored in the same pod, until the next poll.
 */
@Alpha("the kubelet of v1.37 does this only behind the alpha feature gate CSIVolumeHealth")
@CheckReturnValue
public final class FakeKubelet {

  /** The timeout of a real kubelet's CSI calls. */
  private static final Duration CSI_TIMEOUT = Duration.ofMinutes(2);

  private final String node;
  private final Channel driver;
  private final ApiServer server;
  private final Duration timeout;
  private final InstantSource clock;
  private final VolumePaths paths;
  private final NodeCalls calls;
  private final PodStatuses pods;
  private final CsiNodeStatus csiNode;

  // Both are null if the kubelet writes to a real API server.
  private final @Nullable InMemoryApiServer inMemory;
  private final @Nullable IdleCheck idleCheck;

  /** The last result of GetPluginInfo; empty while no driver is registered. */
  private Optional<Plugin> plugin = Optional.empty();

  private FakeKubelet(
      String node,
      Channel driver,
      ApiServer server,
      @Nullable InMemoryApiServer inMemory,
      Duration timeout,
      InstantSource clock,
      VolumePaths paths) {
    this.node = node;
    this.driver = driver;
    this.server = server;
    this.inMemory = inMemory;
    this.timeout = timeout;
    this.clock = clock;
    this.paths = paths;
    var api = new ApiCalls(server);
    this.calls = new NodeCalls(driver, timeout);
    this.pods = new PodStatuses(node, api, clock, paths);
    this.idleCheck = inMemory == null ? null : new IdleCheck(inMemory, node);
    this.csiNode = new CsiNodeStatus(node, api, clock);
  }

  /**
   * Creates a kubelet that writes to an in-memory API server. It uses the system clock, not the
   * server's; see {@link #withClock}.
   *
   * @param node the name of the node, as in the {@code spec.nodeName} of its pods
   * @param driver a channel to the driver's Identity and Node services
   */
  public static FakeKubelet of(String node, Channel driver, InMemoryApiServer server) {
    var http = new HttpApiServer(server.url(), server.version());
    return withDefaults(node, driver, http, server);
  }

  /**
   * Creates a kubelet that writes to any API server, such as the real one in the SDK's own tests.
   * It reads {@code /version} once, and simulates v1.37 if that is forbidden or not found.
   *
   * @param node the name of the node, as in the {@code spec.nodeName} of its pods
   * @param driver a channel to the driver's Identity and Node services
   */
  static FakeKubelet of(String node, Channel driver, ApiServer server) {
    return withDefaults(node, driver, server, /* inMemory= */ null);
  }

  private static FakeKubelet withDefaults(
      String node, Channel driver, ApiServer server, @Nullable InMemoryApiServer inMemory) {
    return new FakeKubelet(
        node, driver, server, inMemory, CSI_TIMEOUT, InstantSource.system(), VolumePaths.UNMOUNTED);
  }

  /**
   * Returns a new kubelet that takes transition times from the given clock instead of the system
   * clock. It keeps this kubelet's other settings, but no state from earlier polls.
   */
  public FakeKubelet withClock(InstantSource clock) {
    return new FakeKubelet(node, driver, server, inMemory, timeout, clock, paths);
  }

  /**
   * Returns a new kubelet with the given timeout for each RPC. It keeps this kubelet's other
   * settings, but no state from earlier polls.
   */
  public FakeKubelet withTimeout(Duration timeout) {
    return new FakeKubelet(node, driver, server, inMemory, timeout, clock, paths);
  }

  /**
   * Returns a new kubelet that sends the given paths in its NodeGetVolumeHealth requests. It keeps
   * this kubelet's other settings, but no state from earlier polls.
   *
   * <p>The kubelet calls the functions for each request and makes their results absolute, except
   * that it omits an empty path. It creates no directories, so you can also test a missing one.
   *
   * @param publish returns the {@code volume_publish_path} for a pod and a volume ID. As with a
   *     real kubelet, a raw block volume gets none
   * @param staging returns the {@code staging_target_path} for a volume ID, which all pods share.
   *     As with a real kubelet, it is sent even if the driver does not stage volumes. For a raw
   *     block volume, a real kubelet sends its global map path
   */
  public FakeKubelet withPaths(
      BiFunction<Pod, String, Path> publish, Function<String, Path> staging) {
    return new FakeKubelet(
        node, driver, server, inMemory, timeout, clock, new VolumePaths(publish, staging));
  }

  /** Returns the name of the kubelet's node. */
  public String node() {
    return node;
  }

  /**
   * Polls the driver once for the health of each volume and of its storage, and writes the changes
   * to the API server. A real kubelet does this once a minute. Failed RPCs and API requests are
   * returned as problems, not thrown.
   *
   * <p>If the kubelet has never had a volume, as with a misspelled name, it also returns a problem
   * for each unhealthy volume of a {@code FakeDriver} that no kubelet can see:
   *
   * <ul>
   *   <li>Pods use the volume, but only on nodes for which no kubelet has been created.
   *   <li>No pod uses the volume. This is accepted if the test has something else to report: the
   *       driver has a storage fault, another kubelet has one of its volumes, or a client has
   *       already polled it for volume health.
   * </ul>
   *
   * <p>The kubelet cannot know the faults of any other driver. It logs a warning once if pods have
   * volumes, but no kubelet has one of that driver.
   *
   * @return the reasons why health was not stored as the driver reported it; empty if all of it was
   */
  @CanIgnoreReturnValue
  public synchronized List<Problem> poll() {
    if (driver instanceof ManagedChannel channel) {
      // Skip gRPC's reconnect backoff. A real kubelet opens a new connection, so it reaches a
      // restarted driver immediately.
      Reconnects.forgetFailures(channel);
    }
    var problems = new ArrayList<Problem>();
    try {
      plugin = calls.getPlugin().or(() -> plugin);
      if (plugin.isEmpty()) {
        problems.add(
            Problem.general(
                "GetPluginInfo failed or returned no name, so the kubelet does not poll the driver"));
        return List.copyOf(problems);
      }
      pods.poll(plugin.get().name(), calls, problems);
      if (idleCheck != null && !pods.hasHadVolume()) {
        problems.addAll(idleCheck.run(plugin.get()));
      }
      csiNode.poll(plugin.get().name(), calls, problems);
    } catch (ApiCallException e) {
      problems.add(Problem.general(e.getMessage()));
    }
    return List.copyOf(problems);
  }

  /**
   * Deregisters the driver, as when its pod leaves the node. The CSINode no longer lists it; its
   * storage health stays on v1.37 and is removed on v1.38. The next {@link #poll} that reaches the
   * driver registers it again.
   *
   * @throws IllegalStateException if no poll has registered a driver, or the API server rejects the
   *     change
   */
  public synchronized void deregisterDriver() {
    Plugin registered =
        plugin.orElseThrow(() ->
            new IllegalStateException(
                "no driver is registered. A poll() registers the driver if GetPluginInfo returns its name"));
    try {
      csiNode.deregister(registered.name());
    } catch (ApiCallException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
    plugin = Optional.empty();
  }

  /**
   * A reason why Kubernetes does not store health as the driver reports it, as returned by {@link
   * FakeKubelet#poll}.
   *
   * @param volumeId the affected volume; empty if the problem concerns storage health or all
   *     volumes
   * @param text what happened, and what the driver should do instead
   */
  public record Problem(@EmptyIfMissing String volumeId, @EmptyIfMissing String text) {

    /** Returns a problem that concerns storage health or all volumes. */
    static Problem general(String text) {
      return new Problem("", text);
    }

    @Override
    public String toString() {
      return volumeId.isEmpty() ? text : volumeId + ": " + text;
    }
  }

  /** Connects a {@link FakeKubelet} to an API server. */
  @FunctionalInterface
  interface ApiServer {

    /**
     * Sends one request and returns the API server's response, even if it has an error status.
     *
     * @throws Exception if no response was received
     */
    ApiAnswer send(Request request) throws Exception;
  }

  /**
   * An HTTP request from a {@link FakeKubelet} to the API server.
   *
   * @param method GET, POST or PATCH
   * @param path the URL path, including the query if there is one
   * @param contentType the value of the Content-Type header
   * @param body the request body; empty for GET
   */
  record Request(String method, String path, String contentType, String body) {}
}
