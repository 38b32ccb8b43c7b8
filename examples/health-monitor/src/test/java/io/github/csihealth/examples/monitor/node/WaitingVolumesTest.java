package io.github.csihealth.examples.monitor.node;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.examples.monitor.base.LogThrottle;
import io.github.csihealth.examples.monitor.node.containers.HeldMounts;
import io.github.csihealth.examples.monitor.node.discovery.Exclusions;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts;
import io.github.csihealth.examples.monitor.node.discovery.VolumeDiscovery;
import io.github.csihealth.reconcile.NodeHealthController;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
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
}
