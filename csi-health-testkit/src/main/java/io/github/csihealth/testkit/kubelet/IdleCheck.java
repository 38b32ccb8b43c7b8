package io.github.csihealth.testkit.kubelet;

import com.google.common.collect.MapMaker;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeMultimap;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.internal.FakeDriverLink;
import io.github.csihealth.testkit.kubelet.FakeKubelet.Problem;
import io.github.csihealth.testkit.kubelet.NodeCalls.Plugin;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Checks whether a kubelet that has never had a volume misses the test's fault, as with a
 * misspelled name. It sends no requests, because tests count them. It reads all pods and volumes,
 * so it stops for good once it has found the setup correct.
 *
 * <p>It is not thread-safe; the lock of the {@link FakeKubelet} guards it.
 */
final class IdleCheck {

  private static final Logger LOGGER = System.getLogger(FakeKubelet.class.getName());

  private static final Map<InMemoryApiServer, Set<String>> KUBELET_NODES_BY_SERVER =
      new MapMaker().weakKeys().makeMap();

  private record ClaimName(String namespace, String name) {}

  private final InMemoryApiServer server;
  private final String node;

  /** The nodes of this server for which a kubelet was created. */
  private final Set<String> kubeletNodes;

  private boolean isDone;

  /** Creates the check of one kubelet, and records that its node has a kubelet. */
  IdleCheck(InMemoryApiServer server, String node) {
    this.server = server;
    this.node = node;
    kubeletNodes =
        KUBELET_NODES_BY_SERVER.computeIfAbsent(server, _ -> ConcurrentHashMap.newKeySet());
    kubeletNodes.add(node);
  }

  /** Returns a problem for each volume whose fault no kubelet can see. */
  List<Problem> run(Plugin driver) {
    if (isDone) {
      return List.of();
    }
    if (driver.fake().isEmpty()) {
      warnIfNoPodHasVolumeOf(driver.name());
      return List.of();
    }
    FakeDriverLink.State state = driver.fake().get().state();
    if (state.unhealthyVolumes().isEmpty()) {
      return List.of();
    }
    List<Problem> problems = findMissedFaults(driver.name(), state);
    isDone = problems.isEmpty();
    return problems;
  }

  private List<Problem> findMissedFaults(String driver, FakeDriverLink.State state) {
    SetMultimap<String, String> nodesByVolume = nodesByVolumeId(driver, pods());
    // The fault of a volume without a pod may be meant for a controller, or for nobody, if the
    // test has something else for a kubelet or a controller to report.
    boolean allowsVolumesWithoutPod =
        state.hasStorageFault()
            || state.wasPolledForVolumes()
            || !Collections.disjoint(nodesByVolume.values(), kubeletNodes);
    var problems = new ArrayList<Problem>();
    for (String volumeId : state.unhealthyVolumes()) {
      Set<String> nodes = nodesByVolume.get(volumeId);
      if (nodes.isEmpty() && !allowsVolumesWithoutPod) {
        problems.add(withoutPod(volumeId, driver));
      } else if (!nodes.isEmpty() && Collections.disjoint(nodes, kubeletNodes)) {
        problems.add(withoutKubelet(volumeId, nodes));
      }
    }
    return problems;
  }

  private Problem withoutPod(String volumeId, String driver) {
    return new Problem(
        volumeId,
        ("its fault reaches no pod, because no pod on node %s has a bound PVC of driver %s: call"
                + " boundClaim and runPod, and check the names of the driver and the PVC")
            .formatted(node, driver));
  }

  private Problem withoutKubelet(String volumeId, Set<String> nodes) {
    return new Problem(
        volumeId,
        ("its fault reaches no pod, because its pods run on %s, where there is no kubelet: run them"
                + " on node %s, or create a FakeKubelet for their node before this poll")
            .formatted(String.join(", ", nodes), node));
  }

  /**
   * Logs once if pods have volumes, but no kubelet has one of this driver. That is not a problem,
   * because it is unknown whether the driver has a fault.
   */
  private void warnIfNoPodHasVolumeOf(String driver) {
    List<Pod> pods = pods();
    if (pods.stream().allMatch(pod -> pod.volumes().isEmpty())) {
      return;
    }
    isDone = true;
    if (Collections.disjoint(nodesByVolumeId(driver, pods).values(), kubeletNodes)) {
      LOGGER.log(
          Level.WARNING,
          "The kubelet has polled no volume, because no pod on node %s has a bound PVC of driver %s. Check the names of the node, the driver and the PVC"
              .formatted(node, driver));
    }
  }

  /** Returns the pods that have a node, including those that have terminated. */
  private List<Pod> pods() {
    return server.list("pods").stream()
        .map(Pod::parse)
        .filter(pod -> !pod.nodeName().isEmpty())
        .toList();
  }

  /** Returns the nodes on which the pods use each volume of the driver. */
  private SetMultimap<String, String> nodesByVolumeId(String driver, List<Pod> pods) {
    Map<ClaimName, String> volumeIds = volumeIdsByClaim(driver);
    SetMultimap<String, String> nodes = TreeMultimap.create();
    for (Pod pod : pods) {
      for (Pod.Volume volume : pod.volumes()) {
        String volumeId = volumeIds.get(new ClaimName(pod.namespace(), volume.claimName()));
        if (volumeId != null) {
          nodes.put(volumeId, pod.nodeName());
        }
      }
    }
    return nodes;
  }

  private Map<ClaimName, String> volumeIdsByClaim(String driver) {
    var volumesByName = new HashMap<String, PersistentVolume>();
    for (String json : server.list("persistentvolumes")) {
      PersistentVolume volume = PersistentVolume.parse(json);
      volumesByName.put(volume.name(), volume);
    }
    var volumeIds = new HashMap<ClaimName, String>();
    for (String json : server.list("persistentvolumeclaims")) {
      Claim claim = Claim.parse(json);
      PersistentVolume volume = volumesByName.get(claim.volumeName());
      if (volume != null && volume.isBoundTo(claim) && volume.driver().equals(driver)) {
        volumeIds.put(new ClaimName(claim.namespace(), claim.name()), volume.volumeHandle());
      }
    }
    return volumeIds;
  }
}
