package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.DISRUPTION_BUDGETS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.VOLUMES;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.support.NeedsTools;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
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

  private static final String SELECTS_ALL = "{}";

  /** The values of unhealthyPodEvictionPolicy, as JSON. */
  private static final List<String> POLICIES =
      List.of("null", "'IfHealthyBudget'", "'AlwaysAllow'");

  /** The pods have only the label app=db. */
  private static final List<String> SELECTORS =
      List.of(
          "null",
          SELECTS_ALL,
          "{'matchLabels': {'app': 'db'}}",
          "{'matchLabels': {'app': 'web'}}",
          "{'matchExpressions': [{'key': 'app', 'operator': 'In', 'values': ['db']}]}",
          "{'matchExpressions': [{'key': 'tier', 'operator': 'NotIn', 'values': ['db']}]}",
          "{'matchExpressions': [{'key': 'tier', 'operator': 'Exists'}]}",
          "{'matchExpressions': [{'key': 'app', 'operator': 'DoesNotExist'}]}");

  private record Counts(int currentHealthy, int desiredHealthy, int disruptionsAllowed) {}

  private static final Counts ONE_POD_TO_SPARE = new Counts(2, 1, 1);
  private static final List<Counts> COUNTS =
      List.of(
          new Counts(0, 0, 0),
          new Counts(1, 0, 0),
          new Counts(1, 0, 1),
          new Counts(1, 1, 0),
          new Counts(1, 2, 0),
          new Counts(2, 1, 0),
          ONE_POD_TO_SPARE);

  // The observedGeneration in the status of a new budget.
  private static final int CURRENT = 1;
  private static final int OUTDATED = 0;

  private final ClusterView view =
      new ClusterView(/* trustedNamespaces= */ Set.of(), /* settleTime= */ Duration.ZERO);
  private final Set<Integer> evictionCodes = new HashSet<>();
  private JsonNode claim;
  private Rest rest;

  @Test
  void theDecisionIsSafeExactlyIfTheEvictionIsAccepted() throws Exception {
    showAFailedVolumeToTheView();
    try (var server = new KubeApiServer()) {
      rest = server.start(/* volumeHealth= */ true);
      createPodsInEachState();
      assertDecisionsMatchEvictions(); // Without a budget.

      for (String policy : POLICIES) {
        for (Counts counts : COUNTS) {
          for (int observedGeneration : List.of(CURRENT, OUTDATED)) {
            recreateBudget("db", SELECTS_ALL, policy);
            setBudgetStatus("db", counts, observedGeneration);
            assertDecisionsMatchEvictions();
          }
        }
      }
      for (String selector : SELECTORS) {
        recreateBudget("db", SELECTS_ALL, "'AlwaysAllow'");
        setBudgetStatus("db", ONE_POD_TO_SPARE, CURRENT);
        recreateBudget("overlapping", selector, "'AlwaysAllow'");
        setBudgetStatus("overlapping", ONE_POD_TO_SPARE, CURRENT);
        assertDecisionsMatchEvictions();
      }
    }
    assertThat(evictionCodes)
        .as("accepted, blocked, and several budgets")
        .containsOnly(201, 429, 500);
  }

  private void showAFailedVolumeToTheView() {
    try (var fake = InMemoryApiServer.start(() -> FAILED)) {
      fake.boundClaim("default", "data", "disk.example.com", "vol-1");
      fake.setHealth(
          "default", "data", FAILED, new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", ""));
      claim = Rest.json(fake.list("persistentvolumeclaims").get(0));
      view.observe(CLAIMS, claim, FAILED);
      view.observe(VOLUMES, Rest.json(fake.list("persistentvolumes").get(0)), FAILED);
      view.listEnded(CLAIMS, /* namespace= */ "", FAILED);
      view.listEnded(VOLUMES, /* namespace= */ "", FAILED);
    }
  }

  private void createPodsInEachState() {
    createPod("ready", "Running", /* ready= */ "True");
    createPod("unready", "Running", /* ready= */ "False");
    createPod("pending", "Pending", /* ready= */ "False");
    createPod("failed", "Failed", /* ready= */ "False");
    createPod("terminating", "Running", /* ready= */ "True");
    assertSucceeded(rest.delete(POD_PATH + "/terminating"));
  }

  /**
   * DisruptionTarget makes the terminating pod a replica that is down. Without it, the decision
   * would be that the workload has stopped, whatever the budgets say.
   */
  private void createPod(String name, String phase, String ready) {
    assertSucceeded(
        rest.post(
            POD_PATH,
            """
            {"metadata": {"name": "%s", "labels": {"app": "db"},
               "ownerReferences": [{"apiVersion": "example.com/v1", "kind": "Database", "name": "db", "uid": "db"}]},
             "spec": {"nodeName": "node-1", "containers": [{"name": "db", "image": "db"}],
               "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}
            """
                .formatted(name)));
    assertSucceeded(
        rest.patch(
            POD_PATH + "/" + name + "/status",
            Rest.MERGE,
            """
            {"status": {"phase": "%s",
              "conditions": [{"type": "Ready", "status": "%s"}, {"type": "DisruptionTarget", "status": "True"}]}}
            """
                .formatted(phase, ready)));
  }

  private void recreateBudget(String name, String selector, String policy) {
    rest.delete(BUDGET_PATH + "/" + name);
    assertSucceeded(
        rest.post(
            BUDGET_PATH,
            """
            {"metadata": {"name": "%s"}, "spec": {"maxUnavailable": 1, "selector": %s, "unhealthyPodEvictionPolicy": %s}}
            """
                .formatted(name, selector, policy)
                .replace('\'', '"')));
  }

  private void setBudgetStatus(String name, Counts counts, int observedGeneration) {
    assertSucceeded(
        rest.patch(
            BUDGET_PATH + "/" + name + "/status",
            Rest.MERGE,
            """
            {"status": {"currentHealthy": %s, "desiredHealthy": %s, "disruptionsAllowed": %s, "observedGeneration": %s}}
            """
                .formatted(
                    counts.currentHealthy(),
                    counts.desiredHealthy(),
                    counts.disruptionsAllowed(),
                    observedGeneration)));
  }

  private static Rest.Answer assertSucceeded(Rest.Answer answer) {
    assertThat(answer.code()).as(answer.text()).isBetween(200, 201);
    return answer;
  }

  private void assertDecisionsMatchEvictions() {
    List<JsonNode> budgets =
        Streams.stream(assertSucceeded(rest.get(BUDGET_PATH)).json().path("items")).toList();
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
      evictionCodes.add(code);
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
