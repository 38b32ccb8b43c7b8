package io.github.csihealth.model;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableSet;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * When a node should not run pods that use a driver's volumes: the {@code
 * spec.healthSchedulingPolicy} that KEP-1432 proposes for CSIDriver objects. No released Kubernetes
 * version stores this field yet. Until then, keep the object in a file or a ConfigMap.
 *
 * <pre>{@code
 * HealthSchedulingPolicy policy = HealthSchedulingPolicy.parse(csiDriverJson);
 * boolean avoid = policy.avoids(CsiNode.parse(nodeJson), PersistentVolume.parse(volumeJson));
 * }</pre>
 *
 * @param driver the name of the CSI driver whose volumes the policy is for
 * @param rules one that matches is enough; without rules no node is avoided
 * @param problems what could not be read, with its path. A rule that was read only in part never
 *     matches
 */
@Alpha("only proposed by KEP-1432: no version of Kubernetes has it")
public record HealthSchedulingPolicy(String driver, List<Rule> rules, List<String> problems) {

  /**
   * Matches conditions of storage backends.
   *
   * @param accessModes the rule is for volumes with one of these access modes; empty for all
   * @param volumeMode the rule is for volumes of this mode; null for both
   */
  public record Rule(
      StorageHealthStatusType status,
      Set<AccessMode> accessModes,
      @Nullable VolumeMode volumeMode) {

    public Rule {
      accessModes = ImmutableSet.copyOf(accessModes);
    }

    private static Rule read(JsonPart json) {
      int problems = json.problems().size();
      json.expectOnly("status", "accessModes", "volumeMode");
      var status =
          json.constant("status", StorageHealthStatusType.values(), StorageHealthStatusType::value);
      var accessModes = json.constants("accessModes", AccessMode.values(), AccessMode::value);
      var volumeMode = json.constant("volumeMode", VolumeMode.values(), VolumeMode::value);
      // What was not understood may have made the rule narrower.
      boolean isUnderstood = json.problems().size() == problems;
      return new Rule(
          status != null && isUnderstood ? status : StorageHealthStatusType.UNKNOWN,
          accessModes,
          volumeMode);
    }

    private boolean matches(StorageHealthCondition condition, PersistentVolume volume) {

      return condition.isKnown()
          && condition.status() == status
          && !accessModes.contains(AccessMode.UNKNOWN)
          && volumeMode != VolumeMode.UNKNOWN
          && includes(volume, accessModes, volumeMode)
          && condition.mayAffect(volume.accessModes(), volume.volumeMode());
    }

    private static boolean includes(
        PersistentVolume volume, Set<AccessMode> accessModes, @Nullable VolumeMode volumeMode) {
      return (accessModes.isEmpty() || !Collections.disjoint(accessModes, volume.accessModes()))
          && (volumeMode == null || volumeMode == volume.volumeMode());
    }
  }

  public HealthSchedulingPolicy {
    rules = ImmutableList.copyOf(rules);
    problems = ImmutableList.copyOf(problems);
  }

  /**
   * Reads the policy of a CSIDriver object in JSON or YAML. YAML needs the library {@code
   * com.fasterxml.jackson.dataformat:jackson-dataformat-yaml} beside this one.
   *
   * @throws IllegalArgumentException if the text is neither, or if it is YAML and the library is
   *     missing
   */
  public static HealthSchedulingPolicy parse(String csiDriverJson) {
    JsonPart driver = new ObjectsOfKind("CSIDriver").only(JsonText.readJsonOrYaml(csiDriverJson));
    JsonPart policy = driver.object("spec").object("healthSchedulingPolicy");
    policy.expectOnly("rules");
    return new HealthSchedulingPolicy(
        driver.object("metadata").text("name"),
        policy.objects("rules").stream().map(Rule::read).toList(),
        driver.problems());
  }

  /**
   * Whether pods that use this volume should avoid the node. Stored health counts only while the
   * driver is registered on the node, since nobody updates it afterwards.
   */
  public boolean avoids(CsiNode node, PersistentVolume volume) {
    return !driver.isEmpty()
        && volume.driver().equals(driver)
        && node.drivers().contains(driver)
        && node
            .storageHealth()
            .getOrDefault(driver, StorageHealthStatus.ABSENT)
            .conditions()
            .stream()
            .anyMatch(
                condition -> rules.stream().anyMatch(rule -> rule.matches(condition, volume)));
  }
}
