package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.node.lease.ReportPublisher;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** What {@code status} makes of a running agent's Lease. */
@EnabledOnOs(OS.LINUX)
class AgentCoverageTest extends AgentFixture {

  private Path kubeconfig;

  @BeforeEach
  void create() throws IOException {
    kubeconfig = Files.writeString(kubelet.resolve("kubeconfig"), server.kubeconfig());
    var lease = new ReportPublisher.Place("storage", "agent", "1");
    agent = new NodeAgent(connection, settings(Duration.ofMillis(100), false), Optional.of(lease));
  }

  @Test
  void anAllClearLastsAsLongAsTheAgent() throws Exception {
    link(publish("web", "plain"), "/proc");
    start();
    eventually("an all-clear", () -> status().code() == 0);
    assertThat(table()).contains("plain 1 not-found 0 1");
    assertThat(table("--heartbeat-namespace=storage")).doesNotContain("gap");
    assertThat(table("--heartbeat-namespace=other")).contains("incomplete");
    assertThat(publishedReports()).as("an unchanged report needs no write").hasSize(1);

    stop();
    assertThat(table()).contains("shop/web. The node agent on node no longer renews");
    server.create(
        server
            .list("leases")
            .get(0)
            .replace("\"storage\"", "\"shop\"")
            .replace("\"holderIdentity\":\"\"", "\"holderIdentity\":\"x\"")
            .replaceAll("\"(resourceVersion|uid)\"", "\"x\""));
    assertThat(table()).as("a tenant's copy hides nothing").contains("no longer renews");
  }

  @Test
  void eachPvcHasItsOneCause() throws Exception {
    link(publish("checked", "plain"), "/proc");
    link(publish("invisible", "plain"), "elsewhere");
    link(publish("skipped", "excluded"), "/proc");
    server.boundClaim("shop", "far", "plain", "far");
    server.runPod("shop", "far", "other-node", "far");
    Stream.of("a", "b", "c", "d").forEach(name -> server.boundClaim("shop", name, "plain", name));
    start();
    eventually("it is published", () -> !server.list("leases").isEmpty());

    assertThat(table())
        .contains(
            "shop/invisible. The node agent on node cannot check them (the driver publishes a link",
            "shop/skipped. They are excluded from the node agent's checks by --exclude-driver.",
            "shop/far. No node agent runs on other-node.",
            "4 of 7 PVCs is unknown or may be outdated: shop/a, shop/b, shop/c and 1 more. They are not mounted")
        .doesNotContain("shop/checked");
    assertThat(new JsonMapper().readTree(status("-o", "json").out()).path("gapDetails"))
        .map(gap -> gap.path("name").asText() + " " + gap.path("cause").asText())
        .containsExactlyInAnyOrder(
            "invisible check-failed",
            "skipped excluded",
            "far no-agent",
            "a not-mounted",
            "b not-mounted",
            "c not-mounted",
            "d not-mounted");
  }

  @Test
  void anOrdinaryClusterPassesOnceItsCausesAreAccepted() throws Exception {
    link(publish("web", "plain"), "/proc");
    server.boundClaim("shop", "spare", "plain", "spare");
    server.boundClaim("shop", "idle", "other", "idle");
    start();
    eventually("it is published", () -> !server.list("leases").isEmpty());
    assertThat(status().code()).isEqualTo(14);
    assertThat(table().lines().filter(line -> line.startsWith("gap: ")))
        .singleElement()
        .asString()
        .contains("other, plain: The health of 2 of 3 PVCs", "--accept-gap=not-mounted")
        .endsWith("[not-mounted]");
    assertThat(status("--accept-gap=not-csi").code()).isEqualTo(14);
    assertThat(status("--accept-gap=not-csi,not-mounted").code()).isZero();
    assertThat(table("--accept-gap=not-mounted"))
        .contains("All verified volumes are healthy. Not counted: not-mounted (2).")
        .doesNotContain("incomplete");
    assertThat(status("--accept-gap=unmounted").code()).isEqualTo(2);
    assertThat(status("--accept-gap=error").err()).contains("has no cause", "not-mounted");
  }

  @Test
  void thePvcOfATerminatingPodIsNotAcceptedAsUnmounted() throws Exception {
    link(publish("web", "plain"), "/proc");
    server.boundClaim("shop", "leaving", "plain", "leaving");
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "leaving", "deletionTimestamp": "2099-01-01T00:00:00Z", "deletionGracePeriodSeconds": 30},
         "spec": {"nodeName": "node", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "leaving"}}]}, "status": {"phase": "Running"}}
        """);
    start();
    eventually("it is published", () -> !server.list("leases").isEmpty());
    assertThat(table("--accept-gap=not-mounted"))
        .contains("shop/leaving. Their pods are terminating");
  }

  @Test
  void theLeaseOfAnEarlierPodIsTakenOverWhereItsOwnerCannotBeChanged() throws Exception {
    server.create(
        """
        {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"namespace": "storage", "name": "csi-health-node.node"}, "spec": {}}
        """);
    server.failNext(
        Integer.MAX_VALUE,
        request -> request.verb().equals("patch") && request.body().contains("ownerReferences"),
        Fault.status(403, "Forbidden")
            .withMessage("cannot set an ownerRef on a resource you can't delete"));
    link(publish("web", "plain"), "/proc");
    start();
    eventually("an all-clear", () -> status().code() == 0);
  }

  @Test
  void aRejectedPvcIsPublishedWithWhatWasRejected() throws Exception {
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("get", "persistentvolumeclaims", ""),
        Fault.status(403, "Forbidden"));
    publish("web", "plain");
    start();
    eventually("it says why", () -> table().contains("get on the PVC returned 403"));
  }

  @Test
  void aFaultIsShownOnceEvenWithoutItsEvent() throws Exception {
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("create", "events", ""),
        Fault.status(403, "Forbidden"));
    publish("web", "plain");
    start();
    eventually("the Lease has it", () -> table().contains("Inaccessible MountMissing agent"));
    server.clearFaults();
    eventually("the Event has it", () -> table().contains("Inaccessible MountMissing event"));
    assertThat(table())
        .containsOnlyOnce("Inaccessible")
        .contains("next step for MountMissing: Save")
        .doesNotContain("gap");
  }

  @Test
  void anUnreachableBackendAndAFailedPollAreNoAllClear() throws Exception {
    link(publish("web", "polled"), "/proc");
    driver.healthy("web");
    driver.setStorageHealth(
        NodeGetStorageHealthResponse.StorageBackendHealth.newBuilder()
            .setStatus(StorageHealthErrorType.STORAGE_UNREACHABLE)
            .setReason("ArrayDown")
            .setMessage("no answer")
            .build());
    start();
    eventually(
        "it is shown",
        () -> table().contains("CSINode <none> node polled StorageUnreachable ArrayDown agent"));
    assertThat(status("-n", "shop", "--fail-on=Inaccessible").code()).isEqualTo(13);

    driver.setStorageHealth();
    eventually("an all-clear", () -> status("--fail-on=Degraded").code() == 0);
    driver.fail(NodeGrpc.getNodeGetStorageHealthMethod(), io.grpc.Status.INTERNAL);
    eventually("a gap", () -> table().contains("polling driver polled failed"));
  }

  @Test
  void anAgentThatMayNotPublishStillReportsAndIsAGap() throws Exception {
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("patch", "leases", ""),
        Fault.status(403, "Forbidden"));
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "storage", "name": "agent", "labels": {"app.kubernetes.io/name": "csi-health-node"}},
         "spec": {"nodeName": "node"}, "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}
        """);
    link(publish("web", "polled"), "/proc");
    driver.healthy("web");
    driver.setStorageHealth(
        NodeGetStorageHealthResponse.StorageBackendHealth.newBuilder()
            .setStatus(StorageHealthErrorType.STORAGE_DEGRADED)
            .setReason("Slow")
            .setMessage("very")
            .build());
    start();
    eventually(
        "its Event is shown",
        () -> table().matches("(?s).*node polled StorageDegraded Slow event \\S+ very.*"));
    assertThat(table("-n", "shop"))
        .contains("grant it create and patch on leases", "polled 1 not-found 0 0");
    assertThat(agent.readiness()).isEqualTo(new ProbeResult(true, "ok"));
    assertThat(server.requestCount("patch", "leases", "")).isOne();
  }

  /** Returns the distinct reports that the agent has written to its Lease. */
  private Set<JsonNode> publishedReports() throws IOException {
    var reports = new HashSet<JsonNode>();
    for (ApiRequest request : server.requests()) {
      if (request.resource().equals("leases") && !request.body().isEmpty()) {
        reports.add(new JsonMapper().readTree(request.body()).at("/metadata/annotations"));
      }
    }
    return reports;
  }

  private Program status(String... flags) {
    return Program.run(
        Stream.concat(
                Stream.of("status", "--fail-on-gaps", "--kubeconfig=" + kubeconfig),
                Stream.of(flags))
            .toArray(String[]::new));
  }

  private String table(String... flags) {
    return status(flags).out().replaceAll(" +", " ");
  }
}
