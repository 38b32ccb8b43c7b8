package io.github.csihealth.testkit.internal.writer;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.testkit.internal.reconciler.HealthKind;
import java.util.List;

/** The place that a writer writes to: one entry in a list of the status of a pod or a CSINode. */
public interface Target<C extends HealthCondition<C>> {

  HealthKind<C> kind();

  KubernetesVersion version();

  /** Returns the field of the status that holds the entries. */
  String listField();

  /** Returns the name of the entry under test. */
  String name();

  /** Returns the names of other entries. Some are easy to confuse with the entry under test. */
  OtherNames otherNames();

  /** Returns a new object without health, which the traits of a situation complete. */
  ObjectNode newObject();

  /**
   * Returns the features in which such objects differ, in the order in which they must be applied.
   * A feature is a list of alternative traits, the most ordinary first.
   */
  List<List<Trait>> features();

  /** Returns what other writers do to such an object. */
  List<Trait> concurrentWrites();

  /** Returns the JSON of an entry. */
  String toJson(String name, Health<C> health);

  /** Returns the health in the entry under test. */
  Health<C> healthIn(JsonNode object);

  /** Returns the path of the object's status subresource. */
  String statusPath(JsonNode object);

  /** Returns whether an API server of this version can hold the status. */
  default boolean canStore(Health<C> status) {
    if (version() == V1_37) {
      return status.state() != HealthState.REPORTED_HEALTHY
          && status.conditions().stream().allMatch(HealthCondition::isKnown);
    }
    // Later versions also accept Healthy and Unknown, but no unrecognized status. The only
    // unrecognized condition that the inputs store is kind().unrecognized().
    return status.conditions().stream()
        .noneMatch(each -> each.compareTo(kind().unrecognized()) == 0);
  }
}
