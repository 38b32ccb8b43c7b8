package io.github.csihealth.operator.internal.safety;

import static io.github.csihealth.reconcile.internal.objects.ObjectFields.elements;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Lists;
import com.google.common.collect.Multiset;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Predicts whether the API server's eviction subresource accepts the eviction of some pods. */
public final class DisruptionBudgets {
  /** The API server's limit for evictions that the disruption controller has not seen yet. */
  private static final int MAX_DISRUPTED_PODS = 2000;

  private DisruptionBudgets() {}

  /**
   * Returns why one of the pods would not be evicted. Their evictions count together, because no
   * pod can be recreated until all have released the PVC.
   */
  public static Optional<Decision> objection(List<WorkloadPod> pods, List<JsonNode> budgets) {
    Multiset<JsonNode> disruptions = LinkedHashMultiset.create();
    for (WorkloadPod pod : pods) {
      if (pod.hasEnded() || pod.hasPhase("Pending") || pod.isTerminating()) {
        continue; // The API server evicts such a pod without checking any budget.
      }
      List<JsonNode> selecting = budgets.stream().filter(budget -> selects(budget, pod)).toList();
      if (selecting.size() > 1) {
        return Optional.of(
            Decisions.of(
                Reason.DISRUPTION_BUDGET,
                "Kubernetes cannot evict pod %s, because the PodDisruptionBudgets %s select it. Keep only one"
                    .formatted(pod.name(), Lists.transform(selecting, ObjectFields::name))));
      }
      selecting.stream()
          .filter(budget -> pod.isReady() || !exemptsUnreadyPods(budget))
          .forEach(disruptions::add);
    }
    return disruptions.entrySet().stream()
        .flatMap(entry -> objectionOfBudget(entry.getElement(), entry.getCount()).stream())
        .findFirst();
  }

  /**
   * Whether an unready pod can be evicted without using up a disruption. By default it can while
   * the budget has enough healthy pods.
   */
  private static boolean exemptsUnreadyPods(JsonNode budget) {
    if (budget.at("/spec/unhealthyPodEvictionPolicy").asText().equals("AlwaysAllow")) {
      return true;
    }
    int desired = budget.at("/status/desiredHealthy").asInt();
    return desired > 0 && budget.at("/status/currentHealthy").asInt() >= desired;
  }

  private static Optional<Decision> objectionOfBudget(JsonNode budget, int disruptions) {
    JsonNode status = budget.path("status");
    boolean isOutdated =
        status.path("observedGeneration").asLong() < budget.at("/metadata/generation").asLong();
    if (isOutdated || status.path("disruptedPods").size() > MAX_DISRUPTED_PODS) {
      return Optional.of(
          Decisions.soon(
              Reason.DISRUPTION_BUDGET,
              "PodDisruptionBudget %s has no current status. Waiting for Kubernetes to compute it"
                  .formatted(ObjectFields.name(budget))));
    }
    if (disruptions <= status.path("disruptionsAllowed").asInt()) {
      return Optional.empty();
    }
    return Optional.of(
        Decisions.of(
            Reason.DISRUPTION_BUDGET,
            "PodDisruptionBudget %s does not allow the disruption: %s pods healthy, %s required. Relax it, or set its unhealthyPodEvictionPolicy to AlwaysAllow if the pod is unready"
                .formatted(
                    ObjectFields.name(budget),
                    status.path("currentHealthy").asInt(),
                    status.path("desiredHealthy").asInt())));
  }

  /**
   * Whether a PodDisruptionBudget selects the pod. A missing selector selects no pod, and an empty
   * one selects all.
   */
  private static boolean selects(JsonNode budget, WorkloadPod pod) {
    JsonNode selector = budget.at("/spec/selector");
    return selector.isObject() && matches(selector, pod.pod().labels());
  }

  private static boolean matches(JsonNode selector, Map<String, String> labels) {
    return selector.path("matchLabels").properties().stream()
            .allMatch(label -> label.getValue().asText().equals(labels.get(label.getKey())))
        && elements(selector.path("matchExpressions")).allMatch(term -> satisfies(term, labels));
  }

  private static boolean satisfies(JsonNode term, Map<String, String> labels) {
    String value = labels.get(term.path("key").asText());
    boolean isIn = elements(term.path("values")).anyMatch(each -> each.asText().equals(value));
    return switch (term.path("operator").asText()) {
      case "In" -> isIn;
      case "NotIn" -> !isIn;
      case "Exists" -> value != null;
      case "DoesNotExist" -> value == null;
      default -> true; // When in doubt, the budget applies.
    };
  }
}
