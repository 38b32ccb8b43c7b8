package io.github.csihealth.testkit.arbitraries;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Lists;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/**
 * One of the equivalent forms of the same health in JSON. Other writers format health differently
 * from the model's {@code toJson}, and the API server stores what they send.
 *
 * @param isReversed whether the conditions are in reverse order, with the mildest first, and so are
 *     the entries of the volumes or drivers
 * @param hasEmptyEntries whether absent health is an entry without conditions, instead of no entry
 * @param isRedundant whether the JSON has parts that a reader must ignore, such as {@code Healthy}
 *     beside other conditions
 */
record JsonLayout(boolean isReversed, boolean hasEmptyEntries, boolean isRedundant) {

  private static final JsonMapper JSON = new JsonMapper();

  /** The healthy status that corresponds to each unknown status. Kubernetes v1.38 added both. */
  private static final Map<String, String> HEALTHY_BY_UNKNOWN =
      Map.of("Unknown", "Healthy", "StorageHealthUnknown", "StorageHealthy");

  static Arbitrary<JsonLayout> any() {
    Arbitrary<Boolean> flags = Arbitraries.of(false, true);
    return Combinators.combine(flags, flags, flags).as(JsonLayout::new).withoutEdgeCases();
  }

  /**
   * Returns the indexes of {@code count} volumes or drivers, in the order of their status entries.
   */
  List<Integer> orderOf(int count) {
    List<Integer> indexes = IntStream.range(0, count).boxed().toList();
    return isReversed ? indexes.reversed() : indexes;
  }

  /**
   * Parses the model's JSON of a status, whose mildest condition is last, and applies this layout.
   */
  JsonNode apply(String json) {
    JsonNode status = parse(json);
    if (status.findPath("healthConditions") instanceof ArrayNode conditions) {
      if (conditions.isEmpty()) {
        // The API server stores no empty list.
        return ((ObjectNode) status).without("healthConditions");
      }
      List<JsonNode> modelOrder = Lists.newArrayList(conditions);
      conditions.removeAll().addAll(isReversed ? modelOrder.reversed() : modelOrder);
      if (isRedundant) {
        var mildest = (ObjectNode) modelOrder.getLast();
        addRedundancy(conditions, mildest);
      }
    }
    return status;
  }

  /**
   * Adds parts that do not change the meaning of the conditions, as far as the API accepts them.
   *
   * @param mildest the element of {@code conditions} with the mildest status; it is edited in place
   */
  private static void addRedundancy(ArrayNode conditions, ObjectNode mildest) {
    String status = mildest.path("status").asText();
    boolean isExplicitlyHealthy = HEALTHY_BY_UNKNOWN.containsValue(status);
    boolean isUnknown = HEALTHY_BY_UNKNOWN.containsKey(status);
    boolean isStorageCondition = status.startsWith("Storage");
    if (isExplicitlyHealthy) {
      // A reader ignores the texts of a healthy condition.
      mildest.put("reason", "AllPathsUp").put("message", "the last check passed");
    }
    if (conditions.size() >= ConditionLists.MAX_SIZE) {
      return;
    }
    if (isUnknown) {
      // Add a healthy condition. An unknown condition implies v1.38, which also accepts a healthy
      // condition.
      conditions
          .insertObject(0)
          .put("status", HEALTHY_BY_UNKNOWN.get(status))
          .put("reason", "AllPathsUp");
    } else if (isStorageCondition) {
      // Repeat a condition. A CSINode's list is atomic, so the server accepts duplicates.
      conditions.add(mildest);
    }
  }

  private static JsonNode parse(String json) {
    try {
      return JSON.readTree(json);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException("a status is not JSON: " + json, e);
    }
  }
}
