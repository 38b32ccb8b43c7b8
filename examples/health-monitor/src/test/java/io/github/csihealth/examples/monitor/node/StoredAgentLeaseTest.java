package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.time.temporal.ChronoUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.examples.monitor.FakeMounts;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/**
 * The Lease that the agent of commit e6417b22 stored is read and continued. Clusters hold this
 * fixture, so never change it: add another for a new format.
 */
@EnabledOnOs(OS.LINUX)
class StoredAgentLeaseTest {

  /**
   * It names the volume "data" by a hash: 3e59959a in the pod "healthy", 9f25a8fd in "lost", and
   * 472bd990 in "excluded".
   */
  private static final String LEASE =
      """
      {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
       "metadata": {"namespace": "storage", "name": "csi-health-node.node",
         "ownerReferences": [{"apiVersion": "v1", "kind": "Pod", "name": "agent", "uid": "uid-agent"}],
         "annotations": {"csihealth.github.io/node-report": "{\\"checked\\":\\"3e59959a 9f25a8fd\\",\
      \\"findings\\":[\
      {\\"condition\\":{\\"status\\":\\"Inaccessible\\",\\"reason\\":\\"MountMissing\\"},\
      \\"volumes\\":\\"9f25a8fd\\"},\
      {\\"condition\\":{\\"status\\":\\"Unknown\\",\\"reason\\":\\"Excluded\\",\
      \\"message\\":\\"--exclude-driver\\"},\\"volumes\\":\\"472bd990\\"}],\
      \\"backends\\":{\\"polled\\":[{\\"status\\":\\"StorageUnreachable\\",\\"reason\\":\\"ArrayDown\\",\
      \\"message\\":\\"no path\\",\\"lastTransitionTime\\":\\"2026-01-02T03:04:05Z\\"}]}}"}},
       "spec": {"holderIdentity": "node", "leaseDurationSeconds": 180, "renewTime": "%s"}}
      """;

  private static final String POD =
      """
      {"kind": "Pod", "metadata": {"namespace": "shop", "name": "%1$s", "uid": "uid-%1$s"},
       "spec": {"nodeName": "node",
         "containers": [{"name": "c", "image": "i", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}],
         "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "%1$s"}}]},
       "status": {"phase": "Running"}}
      """;

  private static final JsonMapper JSON = new JsonMapper();

  @AutoClose private final AgentFixture agent = new AgentFixture();
  private final InMemoryApiServer server = agent.server();

  private JsonNode stored;

  @BeforeEach
  void store() throws IOException {
    FakeMounts.makeHealthy(runPodWithLostMount("healthy", "plain"));
    runPodWithLostMount("lost", "plain");
    runPodWithLostMount("excluded", "excluded");
    String now = Instant.now().truncatedTo(SECONDS).toString().replace("Z", ".000000Z");
    stored = JSON.readTree(server.create(LEASE.formatted(now)));
  }

  private Path runPodWithLostMount(String name, String driverName) throws IOException {
    String volume = server.boundClaim("shop", name, driverName, name).volumeName();
    server.create(POD.formatted(name));
    return FakeMounts.createLost(agent.kubeletDirectory(), "uid-" + name, volume, driverName, name);
  }

  @Test
  void statusShowsTheStoredFaultsAndExclusions() throws IOException {
    String table = agent.status().table();

    assertThat(table)
        .containsPattern("shop lost data Inaccessible MountMissing agent")
        .containsPattern("node polled StorageUnreachable ArrayDown agent \\d+\\w+ no path")
        .contains(
            "shop/excluded. They are excluded from the node agent's checks by --exclude-driver")
        .doesNotContain("shop/healthy");
  }

  /**
   * During an upgrade, any version of {@code status} may read the Lease, so its report keeps the
   * same form.
   */
  @Test
  void theNextAgentTakesItOverAndWritesTheSameReport() throws IOException {
    agent.setBackendHealth(StorageHealthErrorType.STORAGE_UNREACHABLE, "ArrayDown", "no path");
    agent.startWithLease("next", "uid-next", Duration.ofMillis(100));
    eventually(
        "the next agent has reported the backend and the volumes",
        () ->
            Stream.of("uid-next", "ArrayDown", "3e59959a", "MountMissing", "Excluded")
                .allMatch(server.list("leases").get(0)::contains));

    assertThat(server.list("leases")).hasSize(1);
    JsonNode lease = JSON.readTree(server.list("leases").get(0));
    assertThat(lease.at("/metadata/uid")).isEqualTo(stored.at("/metadata/uid"));
    JsonNode report = reportIn(lease);
    assertThat(report.path("checked").asText().split(" ")).containsOnly("3e59959a", "9f25a8fd");
    assertThat(report.path("findings")).hasSameElementsAs(reportIn(stored).path("findings"));
    assertThat(report.at("/backends/polled/0").fieldNames())
        .toIterable()
        .containsAll(reportIn(stored).at("/backends/polled/0")::fieldNames);
  }

  private static JsonNode reportIn(JsonNode lease) throws IOException {
    return JSON.readTree(
        lease.at("/metadata/annotations").path("csihealth.github.io/node-report").asText());
  }
}
