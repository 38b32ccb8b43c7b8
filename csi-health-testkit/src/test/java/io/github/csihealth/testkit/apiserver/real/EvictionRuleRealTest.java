package io.github.csihealth.testkit.apiserver.real;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.DISRUPTION_BUDGETS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.VOLUMES;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Lists;
import com.google.common.collect.Streams;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.reconcile.ClusterSnapshot;
import io.github.csihealth.reconcile.ClusterView;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.support.NeedsTools;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The decision to replace a volume predicts the evictions of a real API server. No controller runs,
 * so the test sets the status of each budget.
 */
@NeedsTools({"etcd", "kube-apiserver"})
@Timeout(600)
class EvictionRuleRealTest {
  private static final String POD_PATH = "/api/v1/namespaces/default/pods";
  private static final String BUDGET_PATH =
      "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
  private static final Instant FAILED = Instant.parse("2026-03-01T00:00:00Z");

  /** Each is the name of a pod that uses the PVC. */
  private static final List<String> STATES =
      List.of("ready", "unready", "pending", "failed", "terminating");

  private final ClusterView view = new ClusterView(Set.of(), Duration.ZERO);
  private final Set<Integer> codes = new HashSet<>();
  private JsonNode claim;
  private Rest rest;

  @Test
  void theDecisionIsSafeExactlyIfTheEvictionIsAccepted() throws Exception {
    observeAFailure();
    try (var server = new KubeApiServer()) {
      rest = server.start(true);
      STATES.forEach(this::createPod);
      compare();

      List<String> policies = List.of("null", "\"IfHealthyBudget\"", "\"AlwaysAllow\"");
      List<String> healthyDesiredAllowed =
          List.of("0 0 0", "1 0 0", "1 0 1", "1 1 0", "1 2 0", "2 1 0", "2 1 1");
      for (List<String> each :
          Lists.cartesianProduct(policies, healthyDesiredAllowed, List.of("1", "0"))) {
        createBudget("db", "{}", each.get(0), each.get(1) + " " + each.get(2));
        compare();
      }

      for (String selector :
          List.of(
              "null",
              "{}",
              "{\"matchLabels\": {\"app\": \"db\"}}",
              "{\"matchLabels\": {\"app\": \"web\"}}",
              "{\"matchExpressions\": [{\"key\": \"app\", \"operator\": \"In\", \"values\": [\"db\"]}]}",
              "{\"matchExpressions\": [{\"key\": \"tier\", \"operator\": \"NotIn\", \"values\": [\"db\"]}]}",
              "{\"matchExpressions\": [{\"key\": \"tier\", \"operator\": \"Exists\"}]}",
              "{\"matchExpressions\": [{\"key\": \"app\", \"operator\": \"DoesNotExist\"}]}")) {
        createBudget("db", "{}", "\"AlwaysAllow\"", "2 1 1 1");
        createBudget("overlapping", selector, "\"AlwaysAllow\"", "2 1 1 1");
        compare();
      }
    }
    assertThat(codes).containsOnly(201, 429, 500);
  }

  private void observeAFailure() {
    try (var fake = InMemoryApiServer.start(() -> FAILED)) {
      fake.boundClaim("default", "data", "disk.example.com", "vol-1");
      fake.setHealth(
          "default", "data", FAILED, new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", ""));
      claim = Rest.json(fake.list("persistentvolumeclaims").get(0));
      view.observe(CLAIMS, claim, FAILED);
      view.observe(VOLUMES, Rest.json(fake.list("persistentvolumes").get(0)), FAILED);
      view.listEnded(CLAIMS, FAILED);
      view.listEnded(VOLUMES, FAILED);
    }
  }

  private void createPod(String state) {
    require(
        rest.post(
            POD_PATH,
            """
            {"metadata": {"name": "%s", "labels": {"app": "db"},
               "ownerReferences": [{"apiVersion": "example.com/v1", "kind": "Database", "name": "db", "uid": "db"}]},
             "spec": {"nodeName": "node-1", "containers": [{"name": "db", "image": "db"}],
               "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}
            """
                .formatted(state)));
    require(
        rest.patch(
            POD_PATH + "/" + state + "/status",
            Rest.MERGE,
            """
            {"status": {"phase": "%s",
              "conditions": [{"type": "Ready", "status": "%s"}, {"type": "DisruptionTarget", "status": "True"}]}}
            """
                .formatted(
                    Map.of("pending", "Pending", "failed", "Failed").getOrDefault(state, "Running"),
                    Set.of("ready", "terminating").contains(state) ? "True" : "False")));
    if (state.equals("terminating")) {
      require(rest.delete(POD_PATH + "/" + state));
    }
  }

  private void createBudget(String name, String selector, String policy, String status) {
    rest.delete(BUDGET_PATH + "/" + name);
    require(
        rest.post(
            BUDGET_PATH,
            """
            {"metadata": {"name": "%s"}, "spec": {"maxUnavailable": 1, "selector": %s, "unhealthyPodEvictionPolicy": %s}}
            """
                .formatted(name, selector, policy)));
    require(
        rest.patch(
            BUDGET_PATH + "/" + name + "/status",
            Rest.MERGE,
            """
            {"status": {"currentHealthy": %s, "desiredHealthy": %s, "disruptionsAllowed": %s, "observedGeneration": %s}}
            """
                .formatted((Object[]) status.split(" ", -1))));
  }

  private static Rest.Answer require(Rest.Answer answer) {
    assertThat(answer.code()).as(answer.text()).isBetween(200, 201);
    return answer;
  }

  private void compare() {
    List<JsonNode> budgets =
        Streams.stream(require(rest.get(BUDGET_PATH)).json().path("items")).toList();
    var policy =
        ReplacementPolicy.after(Duration.ZERO, Set.of(INACCESSIBLE))
            .withReplicaOwners("Database"::equals)
            .allowingOnlyCopy()
            .allowingMissingHeartbeat();
    for (JsonNode pod : rest.get(POD_PATH).json().path("items")) {
      String name = pod.at("/metadata/name").asText();
      int code =
          rest.post(
                  POD_PATH + "/" + name + "/eviction?dryRun=All",
                  "{\"apiVersion\": \"policy/v1\", \"kind\": \"Eviction\", \"metadata\": {\"name\": \"%s\"}}"
                      .formatted(name))
              .code();
      codes.add(code);
      ClusterSnapshot snapshot =
          ClusterSnapshot.EMPTY
              .with(HEARTBEATS, List.of())
              .with(PODS, List.of(pod))
              .with(STATEFUL_SETS, List.of())
              .with(DISRUPTION_BUDGETS, budgets)
              .with(CLAIMS, List.of(claim));
      assertThat(view.checkReplacement("default", "data", policy, snapshot, FAILED).reason())
          .as("%s, which gets %d, with %s", name, code, budgets)
          .isEqualTo(code == 201 ? Reason.SAFE : Reason.DISRUPTION_BUDGET);
    }
  }
}
