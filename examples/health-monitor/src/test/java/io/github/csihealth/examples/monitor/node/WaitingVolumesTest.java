package io.github.csihealth.examples.monitor.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.base.LogThrottle;
import io.github.csihealth.examples.monitor.node.containers.HeldMounts;
import io.github.csihealth.examples.monitor.node.discovery.Exclusions;
import io.github.csihealth.examples.monitor.node.discovery.KubeletDirectory;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts;
import io.github.csihealth.examples.monitor.node.discovery.VolumeDiscovery;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.NodeHealthController;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@EnabledOnOs(OS.LINUX)
class WaitingVolumesTest extends WaitingPodFixture {
  /** A mount is also MountMissing if it binds the empty staging directory. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void mountMissingCountsUnlessTheVolumeWasUnmountedMeanwhile(boolean staysMounted)
      throws Exception {
    String uid = createPod("db", false, 600, MOUNTS_DATA, "");
    Path mount = mountIn(uid, createClaim("plain"), "plain", "orders");
    link(mount, "/proc");
    JsonNode pod = new JsonMapper().readTree(server.get("pods", "shop", "db").orElseThrow());
    var controller = NodeHealthController.builder("node").build();
    controller.observePod(pod);
    var discovery =
        new VolumeDiscovery(
            controller,
            connection.api(),
            Map.of(uid, PodMounts.of(pod)),
            kubelet,
            new Exclusions(Set.of(), Set.of()));
    var results = new RoundResults(controller, new LogThrottle(Duration.ZERO));
    var host = new HeldMounts(Path.of("/proc"), kubelet).readHostMounts();
    var waiting = WaitingVolumes.find(discovery.findAwaited(), host, discovery, results);

    if (!staysMounted) {
      Files.delete(mount);
    }
    var checks = Map.of(mount, MountFault.MISSING.report(""));

    assertThat(waiting.withoutLostMounts(host).mountedWithConditions(checks))
        .hasSize(staysMounted ? 1 : 0);
    assertThat(waiting.withoutLostMounts(host).unmounted()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void volumesOfOnePvcDoNotHideEachOthersFaults(int broken) throws Exception {
    String json =
        """
        {"metadata": {"uid": "1"}, "spec": {"volumes": [
          {"name": "data", "persistentVolumeClaim": {"claimName": "orders"}},
          {"name": "logs", "persistentVolumeClaim": {"claimName": "orders"}}]}}
        """;
    Pod pod = Pod.parse(json);
    PodMounts mounts = PodMounts.of(new JsonMapper().readTree(json));
    var location =
        new KubeletDirectory.Location(
            "disk", new NodeHealthPoller.Volume("v", "/mount", ""), Path.of("/subpaths"));
    List<NodeVolume> volumes =
        pod.volumes().stream()
            .map(spec -> new NodeVolume(pod, spec, mounts, location, VolumeAccess.READ_WRITE))
            .toList();
    VolumeHealthReport fault = MountFault.SOURCE_DELETED.report("deleted");
    var reports =
        Map.of(volumes.get(broken), fault, volumes.get(1 - broken), VolumeHealthReport.HEALTHY);

    assertThat(new WaitingVolumes(volumes, List.of()).combineByPath(reports))
        .isEqualTo(Map.of(Path.of("/mount"), fault));
  }
}
