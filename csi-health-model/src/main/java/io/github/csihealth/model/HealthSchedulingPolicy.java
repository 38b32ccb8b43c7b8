package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableSet;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Rules for when the pods that use a driver's volumes should avoid a node: the {@code
 * spec.healthSchedulingPolicy} that KEP-1432 proposes for CSIDriver objects. No released Kubernetes
 * version stores this field, so keep the object in a file or a ConfigMap.
 *
 * <pre>{@code
 * HealthSchedulingPolicy policy = HealthSchedulingPolicy.parse(csiDriverJson);
 * boolean avoid = policy.avoids(CsiNode.parse(nodeJson), PersistentVolume.parse(volumeJson));
 * }</pre>
 *
 * @param driver the name of the CSI driver to whose volumes the policy applies
 * @param rules the rules, of which any one must match for a node to be avoided. Without rules, no
 *     node is avoided
 * @param problems the fields that could not be parsed. {@link #parse} throws for any such field, so
 *     the list is empty in its result
 */
@Alpha("only proposed by KEP-1432: no version of Kubernetes has it")
public record HealthSchedulingPolicy(
    @EmptyIfMissing @RejectsMetadata String driver,
    @EmptyIfMissing List<Rule> rules,
    @EmptyIfMissing List<String> problems) {

  /**
   * A rule that matches the conditions of a storage backend by their status.
   *
   * @param status the status that a condition must have; {@code UNKNOWN} never matches
   * @param accessModes limits the rule to volumes with one of these access modes; empty for all
   *     volumes. Here, {@code ReadWriteOnce} does not include {@code ReadWriteOncePod}
   * @param volumeMode limits the rule to volumes of this mode; null for both modes
   */
  public record Rule(
      StorageHealthStatusType status,
      @EmptyIfMissing Set<AccessMode> accessModes,
      @Nullable VolumeMode volumeMode) {

    public Rule {
      requireNonNull(status, "status");
      accessModes = ImmutableSet.copyOf(requireNonNull(accessModes, "accessModes"));
    }

    private static Rule read(JsonPart json) {
      json.addUnknownFieldProblems("status", "accessModes", "volumeMode");
      var rule =
          new Rule(
              StorageHealthStatusType.read(json, "status"),
              AccessMode.readAll(json, "accessModes"),
              VolumeMode.read(json, "volumeMode"));
      if (json.problems().isEmpty() && !rule.canMatch()) {
        json.addProblem("never matches, because its status is missing, or a value is unknown");
      }
      return rule;
    }

    private boolean matches(StorageHealthCondition condition, PersistentVolume volume) {
      return canMatch()
          && condition.status() == status
          && appliesTo(volume)
          && condition.mayAffect(volume);
    }

    private boolean canMatch() {
      return status != StorageHealthStatusType.UNKNOWN
          && !accessModes.contains(AccessMode.UNKNOWN)
          && volumeMode != VolumeMode.UNKNOWN;
    }

    private boolean appliesTo(PersistentVolume volume) {
      boolean matchesAccessMode =
          accessModes.isEmpty() || !Collections.disjoint(accessModes, volume.accessModes());
      boolean matchesVolumeMode = volumeMode == null || volumeMode == volume.volumeMode();
      return matchesAccessMode && matchesVolumeMode;
    }
  }

  public HealthSchedulingPolicy {
    requireNonNull(driver, "driver");
    rules = ImmutableList.copyOf(requireNonNull(rules, "rules"));
    problems = ImmutableList.copyOf(requireNonNull(problems, "problems"));
  }

  /**
   * Parses the policy of a CSIDriver object from JSON or YAML. For YAML, add a dependency on {@code
   * com.fasterxml.jackson.dataformat:jackson-dataformat-yaml}.
   *
   * @throws IllegalArgumentException if the object has no policy or no name, or if the policy has a
   *     missing, unknown or invalid field. Also if the text is neither JSON nor YAML, or if it is
   *     YAML and that dependency is missing
   */
  public static HealthSchedulingPolicy parse(String csiDriverJson) {
    return parseIfPresent(csiDriverJson)
        .orElseThrow(() -> invalid(List.of("spec.healthSchedulingPolicy: missing")));
  }

  /**
   * Parses the policy of a CSIDriver object that need not have one, and returns empty if it has
   * none. For a file that must have a policy, use {@link #parse}, which notices a misspelled {@code
   * healthSchedulingPolicy} too.
   *
   * @throws IllegalArgumentException as {@link #parse} does, except for a missing policy
   */
  public static Optional<HealthSchedulingPolicy> parseIfPresent(String csiDriverJson) {
    requireNonNull(csiDriverJson, "csiDriverJson");
    JsonPart driver = new ObjectsOfKind("CSIDriver").single(JsonText.readJsonOrYaml(csiDriverJson));
    JsonPart policy = driver.object("spec").object("healthSchedulingPolicy");
    if (!policy.isPresent()) {
      return Optional.empty();
    }
    String name = driver.object("metadata").text("name");
    policy.addUnknownFieldProblems("rules");
    List<Rule> rules = policy.objects("rules").stream().map(Rule::read).toList();
    if (!driver.problems().isEmpty()) {
      throw invalid(driver.problems());
    }
    if (name.isEmpty()) {
      throw invalid(List.of("metadata.name: missing"));
    }
    if (!policy.has("rules")) {
      throw invalid(List.of("spec.healthSchedulingPolicy.rules: missing"));
    }
    return Optional.of(new HealthSchedulingPolicy(name, rules, /* problems= */ List.of()));
  }

  private static IllegalArgumentException invalid(List<String> problems) {
    return new IllegalArgumentException(
        """
        invalid scheduling policy: %s. Pass a named CSIDriver with a list in \
        spec.healthSchedulingPolicy.rules. Each rule needs a status, such as StorageUnreachable or \
        StorageDegraded, and may have accessModes and a volumeMode\
        """
            .formatted(String.join("; ", problems)));
  }

  /**
   * Returns whether pods that use this volume should avoid the node, because a rule matches a
   * condition of the driver's storage backend there. A condition with a mode that this library does
   * not recognize {@linkplain StorageHealthCondition#mayAffect(PersistentVolume) may affect any
   * volume}. The result is false for a volume of another driver. It is also false if the driver is
   * no longer registered on the node, because nothing updates its stored health then.
   */
  public boolean avoids(CsiNode node, PersistentVolume volume) {
    requireNonNull(node, "node");
    requireNonNull(volume, "volume");
    if (driver.isEmpty() || !volume.driver().equals(driver) || !node.drivers().contains(driver)) {
      return false;
    }
    for (StorageHealthCondition condition : node.storageHealthOf(driver).conditions()) {
      if (rules.stream().anyMatch(rule -> rule.matches(condition, volume))) {
        return true;
      }
    }
    return false;
  }
}
