package io.github.csihealth.reconcile.internal.safety;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;
import io.github.csihealth.reconcile.Disruption;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Reads the PodDisruptionBudgets that select a pod of one PVC. */
public final class DisruptionBudgets {
  private final List<WorkloadPod> users;
  private final List<JsonNode> affected;

  public DisruptionBudgets(String claim, List<WorkloadPod> pods, List<JsonNode> budgets) {
    users = pods.stream().filter(pod -> pod.uses(claim)).toList();
    affected = budgets.stream().filter(budget -> selected(budget).findAny().isPresent()).toList();
  }

  /** A budget whose status Kubernetes has not computed for its spec yet. */
  public Optional<String> outdated() {
    return affected.stream()
        .filter(budget -> !isComputed(budget))
        .map(budget -> budget.at("/metadata/name").asText())
        .findFirst();
  }

  private static boolean isComputed(JsonNode budget) {
    JsonNode observed = budget.at("/status/observedGeneration");
    return observed.isNumber()
        ? observed.asLong() >= budget.at("/metadata/generation").asLong()
        : budget.at("/status/currentHealthy").asInt() > 0; // A new one has only zeros.
  }

  public List<Disruption.Budget> all() {
    return affected.stream()
        .map(
            budget ->
                new Disruption.Budget(
                    budget.at("/metadata/name").asText(),
                    budget.at("/status/currentHealthy").asInt(),
                    budget.at("/status/desiredHealthy").asInt(),
                    budget.at("/status/disruptionsAllowed").asInt(),
                    (int) selected(budget).filter(WorkloadPod::isReady).count()))
        .toList();
  }

  /** No selector selects no pod, and an empty one all. */
  private Stream<WorkloadPod> selected(JsonNode budget) {
    JsonNode selector = budget.at("/spec/selector");
    return users.stream()
        .filter(user -> selector.isObject() && matches(selector, user.pod().labels()));
  }

  private static boolean matches(JsonNode selector, Map<String, String> labels) {
    return selector.path("matchLabels").properties().stream()
            .allMatch(label -> label.getValue().asText().equals(labels.get(label.getKey())))
        && Streams.stream(selector.path("matchExpressions"))
            .allMatch(term -> satisfies(term, labels));
  }

  private static boolean satisfies(JsonNode term, Map<String, String> labels) {
    String value = labels.get(term.path("key").asText());
    boolean isIn =
        Streams.stream(term.path("values")).anyMatch(each -> each.asText().equals(value));
    return switch (term.path("operator").asText()) {
      case "In" -> isIn;
      case "NotIn" -> !isIn;
      case "Exists" -> value != null;
      case "DoesNotExist" -> value == null;
      default -> true; // When in doubt, the budget applies.
    };
  }
}
