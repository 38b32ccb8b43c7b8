package io.github.csihealth.model;

import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the conditions in the JSON of a volume's or a storage backend's health. That JSON has one
 * of three forms:
 *
 * <ul>
 *   <li>Released Kubernetes versions list the conditions in {@code healthConditions}.
 *   <li>KEP-1432 lists those of a volume in {@code conditions}.
 *   <li>KEP-1432 has no such list in a CSINode. There, each entry is itself one condition.
 * </ul>
 */
final class HealthJson {

  /** The statuses by which Kubernetes v1.38 stores a healthy volume and a healthy backend. */
  private static final Set<String> HEALTHY_STATUSES = Set.of("Healthy", "StorageHealthy");

  private HealthJson() {}

  /** Returns the adverse and unknown conditions. */
  static List<JsonPart> conditionsExceptHealthy(JsonPart health) {
    return allConditions(health).stream().filter(condition -> !isHealthy(condition)).toList();
  }

  /**
   * Returns the first condition with a healthy status. The health is healthy only if {@link
   * #conditionsExceptHealthy} is empty too.
   */
  static Optional<JsonPart> healthyCondition(JsonPart health) {
    return allConditions(health).stream().filter(HealthJson::isHealthy).findFirst();
  }

  /** Returns whether the JSON has one of the two forms with a list. */
  static boolean hasConditionList(JsonPart health) {
    return health.has("healthConditions") || health.has("conditions");
  }

  private static List<JsonPart> allConditions(JsonPart health) {
    if (health.has("healthConditions")) {
      return health.objects("healthConditions");
    }
    boolean isItselfCondition = !health.has("conditions") && !health.peekText("status").isEmpty();
    if (isItselfCondition) {
      return List.of(health);
    }
    return health.objects("conditions");
  }

  private static boolean isHealthy(JsonPart condition) {
    return HEALTHY_STATUSES.contains(condition.peekText("status"));
  }
}
