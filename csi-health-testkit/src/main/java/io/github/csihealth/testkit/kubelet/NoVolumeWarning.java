package io.github.csihealth.testkit.kubelet;

import com.google.common.collect.MapMaker;
import com.google.common.collect.Sets;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

/**
 * Warns once if a kubelet has never had a volume to poll, although the test has set one up, as with
 * a misspelled name. That is not a {@link FakeKubelet.Problem}, because a test may intend it, and
 * assert that there are no problems. This class sends no requests, because tests count them.
 */
final class NoVolumeWarning {

  private static final Logger LOGGER = System.getLogger(FakeKubelet.class.getName());

  /** The nodes for which a kubelet was created, by their server. */
  private static final Map<InMemoryApiServer, Set<String>> NODES_WITH_KUBELET =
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
    Set<String> nodes =
        NODES_WITH_KUBELET.computeIfAbsent(server, key -> ConcurrentHashMap.newKeySet());
    nodes.add(node);
    return podsOfNode -> hasVolumeWithoutKubelet(server, Sets.difference(nodes, Set.of(node)));
  }

  /**
   * Whether the server has pods, and a volume that no kubelet polls. A volume counts as polled if a
   * pod uses it on one of the other nodes, or on a node whose CSINode lists its driver.
   */
  private static boolean hasVolumeWithoutKubelet(InMemoryApiServer server, Set<String> otherNodes) {
    List<Pod> pods = server.list("pods").stream().map(Pod::parse).toList();
    var usedVolumes = new HashSet<String>();
    for (Pod pod : pods) {
      for (Pod.Volume volume : pod.volumes()) {
        Optional<PersistentVolume> bound = findBoundVolume(server, pod, volume);
        if (bound.isEmpty()) {
          return true;
        }
        if (!otherNodes.contains(pod.nodeName())
            && !isRegistered(server, pod.nodeName(), bound.get().driver())) {
          return true;
        }
        usedVolumes.add(bound.get().name());
      }
    }
    return !pods.isEmpty() && usedVolumes.size() < server.list("persistentvolumes").size();
  }

  private static Optional<PersistentVolume> findBoundVolume(
      InMemoryApiServer server, Pod pod, Pod.Volume volume) {
    Optional<Claim> claim =
        server.get("persistentvolumeclaims", pod.namespace(), volume.claimName()).map(Claim::parse);
    if (claim.isEmpty() || !claim.get().isBound()) {
      return Optional.empty();
    }
    return server
        .get("persistentvolumes", "", claim.get().volumeName())
        .map(PersistentVolume::parse)
        .filter(found -> found.isBoundTo(claim.get()));
  }

  private static boolean isRegistered(InMemoryApiServer server, String node, String driver) {
    Optional<CsiNode> csiNode = server.get("csinodes", "", node).map(CsiNode::parse);
    return csiNode.isPresent() && csiNode.get().drivers().contains(driver);
  }
}
