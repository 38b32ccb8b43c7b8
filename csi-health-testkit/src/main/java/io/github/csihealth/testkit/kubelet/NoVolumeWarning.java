package io.github.csihealth.testkit.kubelet;

import com.google.common.collect.MapMaker;
import com.google.common.collect.Sets;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.internal.ServerInternals;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Warns once if a kubelet has never had a volume to poll, although the test has set one up, as with
 * a misspelled name. That is not a {@link FakeKubelet.Problem}, because a test may intend it, and
 * assert that there are no problems. This class sends no requests, because tests count them.
 */
final class NoVolumeWarning {

  private static final Logger LOGGER = System.getLogger(FakeKubelet.class.getName());

  private static final Map<InMemoryApiServer, Kubelets> KUBELETS_BY_SERVER =
      new MapMaker().weakKeys().makeMap();

  private final String node;
  private final Predicate<List<Pod>> missesVolumes;
  private boolean isEnabled = true;

  /**
   * Creates the warning of one kubelet.
   *
   * @param missesVolumes gets the pods of the node, and returns whether the test has set up a
   *     volume that may be meant for this kubelet
   */
  NoVolumeWarning(String node, Predicate<List<Pod>> missesVolumes) {
    this.node = node;
    this.missesVolumes = missesVolumes;
  }

  /** Records that the kubelet has polled a volume, so its setup works. */
  void disable() {
    isEnabled = false;
  }

  void logIfVolumesAreMissed(String driver, List<Pod> podsOfNode) {
    if (isEnabled && missesVolumes.test(podsOfNode)) {
      isEnabled = false;
      LOGGER.log(
          Level.WARNING,
          "The kubelet has polled no volume, because no active pod on node %s has a bound PVC of driver %s. Check the names of the node, the driver and the PVC"
              .formatted(node, driver));
    }
  }

  static boolean haveVolumes(List<Pod> pods) {
    return pods.stream().anyMatch(pod -> !pod.volumes().isEmpty());
  }

  /**
   * Records that a node has a kubelet, and returns that kubelet's check for missed volumes, which
   * leaves out those on the nodes of other kubelets.
   */
  static Predicate<List<Pod>> register(InMemoryApiServer server, String node) {
    Kubelets kubelets = KUBELETS_BY_SERVER.computeIfAbsent(server, key -> new Kubelets());
    kubelets.nodes.add(node);
    return podsOfNode -> kubelets.missVolumes(server, node);
  }

  /**
   * What the kubelets of one server share. It must not refer to the server, or the server could
   * never be garbage collected.
   */
  private static final class Kubelets {
    /** The nodes for which a kubelet was created. */
    private final Set<String> nodes = ConcurrentHashMap.newKeySet();

    /** Null until a kubelet has been idle. Guarded by the server's lock. */
    private @Nullable VolumeUses uses;

    /** Whether the server has a volume that may be meant for the idle kubelet of this node. */
    boolean missVolumes(InMemoryApiServer server, String node) {
      ServerInternals internals = ServerInternals.of(server);
      Set<String> otherNodes = Sets.difference(nodes, Set.of(node));
      var isMissed = new AtomicBoolean();
      internals.exclusively(
          () -> isMissed.set(getOrCreateUses(internals).hasVolumeWithoutKubelet(otherNodes)));
      return isMissed.get();
    }

    private VolumeUses getOrCreateUses(ServerInternals server) {
      if (uses == null) {
        uses = new VolumeUses();
        server.addIndex(uses);
      }
      return uses;
    }
  }
}
