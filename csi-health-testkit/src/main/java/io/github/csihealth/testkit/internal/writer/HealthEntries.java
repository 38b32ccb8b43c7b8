package io.github.csihealth.testkit.internal.writer;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.reconciler.ReconcilerInputs;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** The list of health in the status of a pod or a CSINode, and what other writers do to it. */
record HealthEntries<C extends HealthCondition<C>>(Target<C> target) {
  private static final Instant EARLIER = ReconcilerInputs.START.minus(Duration.ofDays(1));

  /** Adds the entry under test, unless its health is absent. */
  void store(ObjectNode object, Health<C> health) {
    if (!health.equals(target.kind().absent())) {
      getOrCreateList(object).add(entry(target.name(), health));
    }
  }

  /** Returns the variants of what the other entries hold. */
  List<Trait> otherEntries() {
    var traits = new ArrayList<Trait>();
    traits.add(Trait.plain("there is no other entry"));
    traits.add(
        new Trait(
            "another entry comes first", object -> prepend(object, others().first(), twoFaults())));
    traits.add(
        new Trait(
            "another entry comes last", object -> append(object, others().second(), oneFault())));
    traits.add(
        new Trait("there are three other entries, one without a time", this::addThreeEntries));
    traits.add(
        new Trait(
            "another entry has no conditions",
            object -> getOrCreateList(object).insertObject(0).put("name", others().first())));
    if (target.version() != V1_37) {
      traits.add(new Trait("other entries are Healthy and Unknown", this::addHealthyAndUnknown));
    }
    return traits;
  }

  private void addThreeEntries(ObjectNode object) {
    prepend(object, others().second(), manyFaults());
    prepend(object, others().third(), faultWithoutTime());
    append(object, others().first(), oneFault());
  }

  private void addHealthyAndUnknown(ObjectNode object) {
    prepend(object, others().first(), target.kind().reportedHealthy(EARLIER));
    append(
        object, others().second(), target.kind().status(List.of(target.kind().unknown()), EARLIER));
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
      List<JsonNode> reversed = Lists.newArrayList(conditions).reversed();
      ((ArrayNode) conditions).removeAll().addAll(reversed);
    }
  }

  void addOwnEntryIfAbsent(ObjectNode object) {
    if (Json.elements(getOrCreateList(object)).noneMatch(this::isUnderTest)) {
      getOrCreateList(object).addObject().put("name", target.name());
    }
  }

  /** Returns the writes that pods and CSINodes have in common, and one of the target's own. */
  List<Trait> concurrentWrites(Trait ofTarget) {
    String newName = others().addedConcurrently();
    return List.of(
        new Trait(
            "added an entry at the end", object -> append(object, newName, concurrentFaults())),
        new Trait(
            "added an entry at the start", object -> prepend(object, newName, concurrentFaults())),
        new Trait("changed the other entries", this::changeOtherEntries),
        new Trait("removed the other entries", this::removeOtherEntries),
        new Trait("changed a label and an annotation", HealthEntries::changeMetadata),
        ofTarget);
  }

  private void changeOtherEntries(ObjectNode object) {
    ArrayNode entries = getOrCreateList(object);
    for (int i = 0; i < entries.size(); i++) {
      if (!isUnderTest(entries.get(i))) {
        entries.set(i, entry(entries.get(i).path("name").asText(), concurrentFaults()));
      }
    }
  }

  private void removeOtherEntries(ObjectNode object) {
    List<JsonNode> own = Json.elements(getOrCreateList(object)).filter(this::isUnderTest).toList();
    getOrCreateList(object).removeAll().addAll(own);
  }

  private static void changeMetadata(ObjectNode object) {
    object.withObject("/metadata/labels").put("tier", "gold");
    object.withObject("/metadata/annotations").put("example.com/note", "changed");
  }

  /**
   * Returns a copy of the object with only what a write must keep. The list of entries becomes a
   * JSON object keyed by name, and the conditions are sorted, because neither order has a meaning.
   */
  JsonNode withoutHealthUnderTest(JsonNode stored) {
    ObjectNode object = stored.deepCopy();
    Json.removeNulls(object);
    object.withObject("/metadata").remove(List.of("resourceVersion", "managedFields"));
    ArrayNode entries = getOrCreateList(object);
    ObjectNode byName = object.withObject("/status").putObject(target.listField());
    for (JsonNode entry : entries) {
      if (isUnderTest(entry)) {
        ((ObjectNode) entry)
            .remove(List.of("healthStatus", "healthConditions", "lastTransitionTime"));
      }
      entry.findValues("healthConditions").forEach(HealthEntries::sort);
      // An entry with only a name means the same as no entry, so a writer may add or remove it.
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

  private OtherNames others() {
    return target.otherNames();
  }

  private Health<C> oneFault() {
    return target.kind().status(pool().subList(0, 1), EARLIER);
  }

  private Health<C> twoFaults() {
    return target.kind().status(pool().subList(0, 2), EARLIER);
  }

  private Health<C> manyFaults() {
    return target.kind().status(pool().subList(2, 7), EARLIER);
  }

  private Health<C> faultWithoutTime() {
    return target.kind().status(pool().subList(1, 2), /* time= */ null);
  }

  /** Returns the health that a concurrent write stores, which no other entry has before. */
  private Health<C> concurrentFaults() {
    return target.kind().status(pool().subList(1, 3), EARLIER);
  }

  private List<C> pool() {
    return target.kind().defaultPool();
  }

  private void prepend(ObjectNode object, String name, Health<C> health) {
    getOrCreateList(object).insert(0, entry(name, health));
  }

  private void append(ObjectNode object, String name, Health<C> health) {
    getOrCreateList(object).add(entry(name, health));
  }

  private JsonNode entry(String name, Health<C> health) {
    return Json.parse(target.toJson(name, health));
  }

  /** Returns the list, and creates it if it is absent. The API server drops an empty one. */
  ArrayNode getOrCreateList(ObjectNode object) {
    return object.withArray("/status/" + target.listField());
  }
}
