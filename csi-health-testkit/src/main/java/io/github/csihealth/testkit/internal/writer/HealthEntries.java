package io.github.csihealth.testkit.internal.writer;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.internal.JsonTrees.arrayAt;
import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerInputs;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The list of health in the status of a pod or a CSINode, and what other writers do to it. */
record HealthEntries<C extends HealthCondition<C>>(Target<C> target) {
  private static final Instant EARLIER = ReconcilerInputs.START.minusSeconds(86_400);

  /** Adds the entry under test, unless its health is absent. */
  void store(ObjectNode object, Health<C> health) {
    if (!health.equals(target.kind().absent())) {
      list(object).add(entry(target.name(), health));
    }
  }

  /** Returns the variants of what the other entries hold. */
  List<Trait> otherEntries() {
    var traits = new ArrayList<Trait>();
    traits.add(Trait.plain("there is no other entry"));
    traits.add(new Trait("another entry comes first", object -> prepend(object, 0, faults(0, 2))));
    traits.add(new Trait("another entry comes last", object -> append(object, 1, faults(0, 1))));
    traits.add(
        new Trait("there are three other entries, one without a time", this::addThreeEntries));
    traits.add(
        new Trait(
            "another entry has no conditions",
            object -> list(object).insertObject(0).put("name", target.otherNames().get(0))));
    if (target.version() != V1_37) {
      traits.add(new Trait("other entries are Healthy and Unknown", this::addHealthyAndUnknown));
    }
    return traits;
  }

  private void addThreeEntries(ObjectNode object) {
    prepend(object, 1, faults(2, 7));
    prepend(object, 2, target.kind().status(target.kind().defaultPool().subList(1, 2), null));
    append(object, 0, faults(0, 1));
  }

  private void addHealthyAndUnknown(ObjectNode object) {
    prepend(object, 0, target.kind().reportedHealthy(EARLIER));
    append(object, 1, target.kind().status(List.of(target.kind().unknown()), EARLIER));
  }

  /** Returns the variants of how an earlier writer has stored the same health. */
  List<Trait> layouts() {
    return List.of(
        Trait.plain("the conditions are sorted"),
        new Trait("the stored conditions are in another order", HealthEntries::reverseConditions),
        new Trait("absent health is an entry with only a name", this::addOwnEntryIfAbsent));
  }

  private static void reverseConditions(ObjectNode object) {
    for (JsonNode conditions : object.findValues("healthConditions")) {
      List<JsonNode> reversed = Lists.reverse(Lists.newArrayList(conditions));
      ((ArrayNode) conditions).removeAll().addAll(reversed);
    }
  }

  void addOwnEntryIfAbsent(ObjectNode object) {
    if (Json.elements(list(object)).noneMatch(this::isUnderTest)) {
      list(object).addObject().put("name", target.name());
    }
  }

  /** Returns the writes that pods and CSINodes have in common, and one of the target's own. */
  List<Trait> concurrentWrites(Trait ofTarget) {
    return List.of(
        new Trait("added an entry at the end", object -> append(object, 3, faults(1, 3))),
        new Trait("added an entry at the start", object -> prepend(object, 3, faults(1, 3))),
        new Trait("changed the other entries", this::changeOtherEntries),
        new Trait("removed the other entries", this::removeOtherEntries),
        new Trait("changed a label and an annotation", HealthEntries::changeMetadata),
        ofTarget);
  }

  private void changeOtherEntries(ObjectNode object) {
    ArrayNode entries = list(object);
    for (int i = 0; i < entries.size(); i++) {
      if (!isUnderTest(entries.get(i))) {
        entries.set(i, entry(entries.get(i).path("name").asText(), faults(1, 3)));
      }
    }
  }

  private void removeOtherEntries(ObjectNode object) {
    List<JsonNode> own = Json.elements(list(object)).filter(this::isUnderTest).toList();
    list(object).removeAll().addAll(own);
  }

  private static void changeMetadata(ObjectNode object) {
    objectAt(object, "/metadata/labels").put("tier", "gold");
    objectAt(object, "/metadata/annotations").put("example.com/note", "changed");
  }

  /**
   * Returns all that a write must keep. The entries become an object by name, and their conditions
   * are sorted, because neither order has a meaning.
   */
  JsonNode withoutHealthUnderTest(JsonNode stored) {
    ObjectNode object = stored.deepCopy();
    Json.removeNulls(object);
    objectAt(object, "/metadata").remove(List.of("resourceVersion", "managedFields"));
    ArrayNode entries = list(object);
    ObjectNode byName = objectAt(object, "/status").putObject(target.listField());
    for (JsonNode entry : entries) {
      if (isUnderTest(entry)) {
        ((ObjectNode) entry)
            .remove(List.of("healthStatus", "healthConditions", "lastTransitionTime"));
      }
      entry.findValues("healthConditions").forEach(HealthEntries::sort);
      boolean hasOnlyAName = entry.size() == 1;
      if (!hasOnlyAName) {
        byName.set(entry.path("name").asText(), entry);
      }
    }
    return object;
  }

  private static void sort(JsonNode conditions) {
    List<JsonNode> sorted =
        Json.elements(conditions).sorted(Comparator.comparing(JsonNode::toString)).toList();
    ((ArrayNode) conditions).removeAll().addAll(sorted);
  }

  private boolean isUnderTest(JsonNode entry) {
    return entry.path("name").asText().equals(target.name());
  }

  private Health<C> faults(int from, int to) {
    return target.kind().status(target.kind().defaultPool().subList(from, to), EARLIER);
  }

  private void prepend(ObjectNode object, int other, Health<C> health) {
    list(object).insert(0, entry(target.otherNames().get(other), health));
  }

  private void append(ObjectNode object, int other, Health<C> health) {
    list(object).add(entry(target.otherNames().get(other), health));
  }

  private JsonNode entry(String name, Health<C> health) {
    return Json.parse(target.toJson(name, health));
  }

  /** Returns the list, and creates it if it is absent. The API server drops an empty one. */
  ArrayNode list(ObjectNode object) {
    return arrayAt(object, "/status/" + target.listField());
  }
}
