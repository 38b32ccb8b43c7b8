package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.examples.monitor.node.WaitingPodFixture.OVERDUE;
import static io.github.csihealth.examples.monitor.node.WaitingPodFixture.waiting;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.examples.monitor.base.LogThrottle;
import io.github.csihealth.examples.monitor.node.containers.HeldMounts;
import io.github.csihealth.examples.monitor.node.discovery.Exclusions;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts;
import io.github.csihealth.examples.monitor.node.discovery.VolumeDiscovery;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which results of the mount checks count for a pod that waits to start. */
@EnabledOnOs(OS.LINUX)
class WaitingVolumesTest {

  @AutoClose private final AgentFixture agent = new AgentFixture();
  private final WaitingPodFixture pods = new WaitingPodFixture(agent);
  private final InMemoryApiServer server = agent.server();

  /**
   * A check can report MountMissing for a mount that binds the empty staging directory, which is a
   * fault, or for one that was unmounted since the round began, which is none.
   */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void mountMissingCountsUnlessTheVolumeWasUnmountedMeanwhile(boolean staysMounted)
      throws Exception {
    String uid = pods.createWaiting("db", OVERDUE);
    Path mount = pods.createHealthyMount(uid, pods.createClaim("plain"));
    JsonNode pod = new JsonMapper().readTree(server.get("pods", "shop", "db").orElseThrow());
    var controller = NodeHealthController.builder("node").build();
    controller.observePod(pod);
    var discovery =
        new VolumeDiscovery(
            controller,
            agent.api(),
            Map.of(uid, PodMounts.of(pod)),
            agent.kubeletDirectory(),
            new Exclusions(Set.of(), Set.of()));
    var results = new RoundResults(controller, new LogThrottle(Duration.ZERO));
    var mountTable = new HeldMounts(Path.of("/proc"), agent.kubeletDirectory()).readHostMounts();
    var waiting = WaitingVolumes.find(discovery.findAwaited(), mountTable, discovery, results);

    // The fake mount is a symbolic link, so deleting it unmounts the volume. Links are looked up
    // on the disk, so it does not matter that the mount table was read before.
    if (!staysMounted) {
      Files.delete(mount);
    }
    var checks = Map.of(mount, MountFault.MISSING.report(""));

    assertThat(waiting.withoutLostMounts(mountTable).mountedWithConditions(checks))
        .hasSize(staysMounted ? 1 : 0);
    assertThat(waiting.withoutLostMounts(mountTable).unmounted())
        .as("a lost mount is dropped, and not passed on as one that may have failed")
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void volumesOfOnePvcDoNotHideEachOthersFaults(int brokenIndex) throws Exception {
    String json =
        """
        {"metadata": {"uid": "1"}, "spec": {"volumes": [
          {"name": "data", "persistentVolumeClaim": {"claimName": "orders"}},
          {"name": "logs", "persistentVolumeClaim": {"claimName": "orders"}}]}}
        """;
    List<NodeVolume> volumes =
        NodeVolumes.of(json, "disk", Path.of("/mount"), Path.of("/subpaths"));
    VolumeHealthReport fault = MountFault.SOURCE_DELETED.report("deleted");
    int healthyIndex = 1 - brokenIndex;
    var reports =
        Map.of(
            volumes.get(brokenIndex), fault, volumes.get(healthyIndex), VolumeHealthReport.HEALTHY);

    assertThat(new WaitingVolumes(volumes, /* unmounted= */ List.of()).combineByPath(reports))
        .isEqualTo(Map.of(Path.of("/mount"), fault));
  }
}
