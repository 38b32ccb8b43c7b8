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
 * One of the ways in which an API server stores the same health. Other writers differ from {@code
 * toJson}, and the server keeps what they send.
 *
 * @param isReversed whether the mildest condition comes first, and the entry of the last volume or
 *     driver
 * @param hasEmptyEntries whether absent health is an entry without conditions, instead of none
 * @param isRedundant whether it has what a reader must ignore, such as {@code Healthy} beside other
 *     conditions
 */
record JsonLayout(boolean isReversed, boolean hasEmptyEntries, boolean isRedundant) {

  private static final JsonMapper JSON = new JsonMapper();

  /** A status with an unknown condition is one of Kubernetes v1.38, which also has these. */
  private static final Map<String, String> HEALTHY_BY_UNKNOWN =
      Map.of("Unknown", "Healthy", "StorageHealthUnknown", "StorageHealthy");

  static Arbitrary<JsonLayout> any() {
    Arbitrary<Boolean> flags = Arbitraries.of(false, true);
    return Combinators.combine(flags, flags, flags).as(JsonLayout::new).withoutEdgeCases();
  }

  /** Returns the indexes of so many volumes or drivers, in the order of their status entries. */
  List<Integer> orderOf(int count) {
    List<Integer> indexes = IntStream.range(0, count).boxed().toList();
    return isReversed ? Lists.reverse(indexes) : indexes;
  }

  /** Rearranges the conditions in the JSON of a status. */
  JsonNode apply(String json) {
    JsonNode status = parse(json);
    if (status.findPath("healthConditions") instanceof ArrayNode conditions) {
      List<JsonNode> sorted = Lists.newArrayList(conditions);
      conditions.removeAll().addAll(isReversed ? Lists.reverse(sorted) : sorted);
      if (isRedundant) {
        addRedundancy(conditions, sorted.get(sorted.size() - 1));
      }
    }
    return status;
  }

  private static void addRedundancy(ArrayNode conditions, JsonNode mildest) {
    String status = mildest.path("status").asText();
    if (HEALTHY_BY_UNKNOWN.containsValue(status)) {
      ((ObjectNode) mildest).put("reason", "AllPathsUp").put("message", "the last check passed");
    }
    if (conditions.size() >= ConditionArbitraries.MAX_SIZE) {
      return;
    }
    if (HEALTHY_BY_UNKNOWN.containsKey(status)) {
      conditions
          .insertObject(0)
          .put("status", HEALTHY_BY_UNKNOWN.get(status))
          .put("reason", "AllPathsUp");
    } else if (status.startsWith("Storage")) {
      conditions.add(mildest); // The list of a CSINode is atomic, so it may repeat a key.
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
