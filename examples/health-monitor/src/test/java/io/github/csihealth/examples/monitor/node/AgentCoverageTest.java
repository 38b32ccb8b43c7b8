package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.examples.monitor.Permissions.forbid;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ObjectArrays;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.examples.monitor.FakeMounts;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** What {@code status} makes of a running agent's Lease. */
@EnabledOnOs(OS.LINUX)
class AgentCoverageTest {

  @AutoClose private final AgentFixture agent = new AgentFixture();
  private final InMemoryApiServer server = agent.server();
  private final FakeDriver driver = agent.driver();

  @Test
  void anAllClearLastsAsLongAsTheAgent() throws Exception {
    agent.runPodWithHealthyMount("web", "plain");
    agent.startWithLease();
    eventually("an all-clear", () -> statusFailingOnGaps().code() == 0);
    assertThat(statusFailingOnGaps().rowOfDriver("plain"))
        .contains("PVCS=1 SIDECAR=not-found FRESH=0 NODE-AGENT=1");
    assertThat(table("--heartbeat-namespace=storage")).doesNotContain("gap");
    assertThat(table("--heartbeat-namespace=other")).contains("incomplete");
    assertThat(publishedReports()).as("an unchanged report needs no write").hasSize(1);

    agent.stop();
    assertThat(table()).contains("shop/web. The node agent on node no longer renews");
    var copy = (ObjectNode) new JsonMapper().readTree(server.list("leases").get(0));
    copy.withObject("/metadata").put("namespace", "shop").remove(List.of("resourceVersion", "uid"));
    copy.withObject("/spec").put("holderIdentity", "tenant");
    server.create(copy.toString());
    assertThat(table()).as("a tenant's copy hides nothing").contains("no longer renews");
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
    agent.runPodWithHealthyMount("web", "plain");

    agent.startWithLease();

    eventually("an all-clear", () -> statusFailingOnGaps().code() == 0);
  }

  @Test
  void eachPvcHasItsOneCause() throws Exception {
    agent.runPodWithHealthyMount("checked", "plain");
    FakeMounts.makeInvisible(agent.runPodWithLostMount("invisible", "plain"));
    agent.runPodWithHealthyMount("skipped", "excluded");
    server.boundClaim("shop", "far", "plain", "far");
    server.runPod("shop", "far", "other-node", "far");
    Stream.of("a", "b", "c", "d").forEach(name -> server.boundClaim("shop", name, "plain", name));
    agent.startAndAwaitLease();

    assertThat(table())
        .contains(
            "shop/invisible. The node agent on node cannot check them (the driver publishes a link",
            "shop/skipped. They are excluded from the node agent's checks by --exclude-driver.",
            "shop/far. No node agent runs on other-node.",
            "4 of 7 PVCs is unknown or may be outdated: shop/a, shop/b, shop/c and 1 more. They are not mounted")
        .doesNotContain("shop/checked");
    assertThat(
            new JsonMapper().readTree(statusFailingOnGaps("-o", "json").out()).path("gapDetails"))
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
    agent.runPodWithHealthyMount("web", "plain");
    server.boundClaim("shop", "spare", "plain", "spare");
    server.boundClaim("shop", "idle", "other", "idle");
    agent.startAndAwaitLease();
    assertThat(statusFailingOnGaps().code()).isEqualTo(Code.HEALTH_UNKNOWN.number);
    assertThat(table().lines().filter(line -> line.startsWith("gap: ")))
        .singleElement()
        .asString()
        .contains("other, plain: The health of 2 of 3 PVCs", "--accept-gap=not-mounted")
        .endsWith("[not-mounted]");
    assertThat(statusFailingOnGaps("--accept-gap=not-csi").code())
        .isEqualTo(Code.HEALTH_UNKNOWN.number);
    assertThat(statusFailingOnGaps("--accept-gap=not-csi,not-mounted").code()).isZero();
    assertThat(table("--accept-gap=not-mounted"))
        .contains("All verified volumes are healthy. Not counted: not-mounted (2).")
        .doesNotContain("incomplete");
    // The flag rejects an unknown cause, and "error", which cannot be accepted. It lists the rest.
    assertThat(statusFailingOnGaps("--accept-gap=unmounted").code()).isEqualTo(Code.USAGE.number);
    assertThat(statusFailingOnGaps("--accept-gap=error").err())
        .contains("has no cause", "not-mounted");
  }

  @Test
  void thePvcOfATerminatingPodIsNotAcceptedAsUnmounted() throws Exception {
    agent.runPodWithHealthyMount("web", "plain");
    server.boundClaim("shop", "leaving", "plain", "leaving");
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "leaving", "deletionTimestamp": "2099-01-01T00:00:00Z", "deletionGracePeriodSeconds": 30},
         "spec": {"nodeName": "node", "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "leaving"}}]}, "status": {"phase": "Running"}}
        """);
    agent.startAndAwaitLease();
    assertThat(table("--accept-gap=not-mounted"))
        .contains("shop/leaving. Their pods are terminating");
  }

  @Test
  void aRejectedPvcIsPublishedWithWhatWasRejected() throws Exception {
    forbid(server, "get", "persistentvolumeclaims");
    agent.runPodWithLostMount("web", "plain");
    agent.startWithLease();
    eventually("it says why", () -> table().contains("get on the PVC returned 403"));
  }

  @Test
  void aVolumeWhosePvIsForbiddenIsNotChecked() throws Exception {
    forbid(server, "get", "persistentvolumes");
    agent.runPodWithLostMount("web", "plain");
    agent.startWithLease();
    eventually("it says why", () -> table().contains("get on the PV returned 403"));
  }

  @Test
  void aFaultIsShownOnceEvenWithoutItsEvent() throws Exception {
    forbid(server, "create", "events");
    agent.runPodWithLostMount("web", "plain");
    agent.startWithLease();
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
    agent.runPodWithHealthyMount("web", "polled");
    driver.healthy("web");
    agent.setBackendHealth(StorageHealthErrorType.STORAGE_UNREACHABLE, "ArrayDown", "no answer");
    agent.startWithLease();
    eventually(
        "it is shown",
        () -> table().contains("CSINode <none> node polled StorageUnreachable ArrayDown agent"));
    assertThat(statusFailingOnGaps("-n", "shop", "--fail-on=Inaccessible").code())
        .isEqualTo(Code.UNHEALTHY.number);

    driver.setStorageHealth(); // No backend has a condition.

    eventually("an all-clear", () -> statusFailingOnGaps("--fail-on=Degraded").code() == 0);
    driver.fail(NodeGrpc.getNodeGetStorageHealthMethod(), io.grpc.Status.INTERNAL);
    eventually("a gap", () -> table().contains("polling driver polled failed"));
  }

  @Test
  void anAgentThatMayNotPublishStillReportsAndIsAGap() throws Exception {
    forbid(server, "patch", "leases");
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "storage", "name": "agent", "labels": {"app.kubernetes.io/name": "csi-health-node"}},
         "spec": {"nodeName": "node"}, "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}
        """);
    agent.runPodWithHealthyMount("web", "polled");
    driver.healthy("web");
    agent.setBackendHealth(StorageHealthErrorType.STORAGE_DEGRADED, "Slow", "very");
    agent.startWithLease();
    eventually(
        "its Event is shown",
        () -> table().matches("(?s).*node polled StorageDegraded Slow event \\S+ very.*"));
    assertThat(table("-n", "shop")).contains("grant it create and patch on leases");
    assertThat(statusFailingOnGaps("-n", "shop").rowOfDriver("polled"))
        .contains("PVCS=1 SIDECAR=not-found FRESH=0 NODE-AGENT=0");
    assertThat(agent.readiness()).isEqualTo(new ProbeResult(/* isOk= */ true, "ok"));
    assertThat(server.requestCount("patch", "leases", ""))
        .as("a forbidden write is not retried in each round")
        .isOne();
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

  private Program statusFailingOnGaps(String... flags) {
    return agent.status(ObjectArrays.concat("--fail-on-gaps", flags));
  }

  private String table(String... flags) {
    return statusFailingOnGaps(flags).table();
  }
}
