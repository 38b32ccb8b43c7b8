package io.github.csihealth.testkit.internal.apiserver.store;

import static io.github.csihealth.testkit.internal.apiserver.store.StrategicMergePatch.PATCH;
import static io.github.csihealth.testkit.internal.apiserver.store.StrategicMergePatch.invalid;
import static io.github.csihealth.testkit.internal.apiserver.store.StrategicMergePatch.unknownAction;
import static io.github.csihealth.testkit.internal.apiserver.store.StrategicMergePatch.unsupported;
import static java.util.stream.Collectors.toCollection;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterables;
import io.github.csihealth.testkit.internal.apiserver.base.ApiException;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.function.BinaryOperator;

/**
 * Merges a list of objects by a key, for a strategic merge patch. If several stored entries have
 * the same key, a patch changes only the first of them, but deletes all of them.
 *
 * <p>A <em>directive</em> is an entry of the patch with a {@code $patch} field. It deletes the
 * stored entries with its key, or makes the patch replace the whole list.
 */
final class MergedList {
  private static final String DELETE = "delete";
  private static final String REPLACE = "replace";

  private final String mergeKey;
  private final BinaryOperator<ObjectNode> mergeEntries;

  /**
   * Creates a merger for one list.
   *
   * @param mergeKey the field that identifies an entry
   * @param mergeEntries takes a stored entry and an entry of the patch, and returns the merged
   *     entry
   */
  MergedList(String mergeKey, BinaryOperator<ObjectNode> mergeEntries) {
    this.mergeKey = mergeKey;
    this.mergeEntries = mergeEntries;
  }

  /** Merges a patch into a stored list. The entries that the patch names get the patch's order. */
  ArrayNode merge(JsonNode stored, JsonNode patch) {
    List<JsonNode> merged = mergeUnsorted(stored, patch);
    List<String> storedOrder = keys(withoutDeleted(stored, patch));
    return sort(merged, keys(withoutDirectives(patch)), storedOrder);
  }

  /**
   * Merges a patch that has a {@code $setElementOrder}.
   *
   * @param stored a missing node if no list is stored
   * @param patch a missing node if the patch only sets the order
   */
  ArrayNode mergeInOrder(JsonNode stored, JsonNode patch, JsonNode setElementOrder) {
    List<String> order = keys(setElementOrder);
    requireInOrder(patch, order);
    if (stored.isEmpty() && patch.isEmpty()) {
      throw invalid("$setElementOrder is for a list that is empty and not stored");
    }
    if (stored.isEmpty()) {
      JsonNode entries = StrategicMergePatch.asNewValue(patch).orElseThrow();
      return sort(Json.elements(entries).toList(), order, List.of());
    }
    List<JsonNode> merged = mergeUnsorted(stored, patch);
    // A real server takes the stored order from the first merged entries, as many as were stored.
    // If [a, b] is stored, and the patch deletes a and adds c and d, that order is [b, c].
    List<String> storedOrder = keys(Iterables.limit(merged, stored.size()));
    return sort(merged, order, storedOrder);
  }

  /** The entries of the patch, apart from deletions, must be a subsequence of the order. */
  private void requireInOrder(JsonNode patch, List<String> order) {
    if (order.isEmpty()) {
      if (!withoutDirectives(patch).isEmpty()) {
        throw unsupported("an empty $setElementOrder for a list with entries");
      }
      return;
    }
    List<String> remainingOrder = order;
    for (JsonNode entry : Iterables.filter(patch, each -> !hasAction(each, DELETE))) {
      // Like kube-apiserver, reject even a "$patch: replace" that comes after the end of the order.
      if (remainingOrder.isEmpty()) {
        throw orderMismatch(patch, order);
      }
      if (isDirective(entry)) {
        continue;
      }
      int index = remainingOrder.indexOf(key(entry));
      if (index < 0) {
        throw orderMismatch(patch, order);
      }
      remainingOrder = remainingOrder.subList(index + 1, remainingOrder.size());
    }
  }

  private static ApiException orderMismatch(JsonNode patch, List<String> order) {
    return invalid("the list %s does not match its $setElementOrder %s".formatted(patch, order));
  }

  /** Returns the stored entries that stay, followed by the new entries. */
  private List<JsonNode> mergeUnsorted(JsonNode stored, JsonNode patch) {
    for (JsonNode entry : patch) {
      if (isDirective(entry) && !hasAction(entry, DELETE) && !hasAction(entry, REPLACE)) {
        throw unknownAction(entry.path(PATCH).asText());
      }
    }
    // This comes before the check for a replacement, because it also rejects entries without a key.
    List<JsonNode> merged = new ArrayList<>(withoutDeleted(stored, patch));
    if (Iterables.any(patch, entry -> hasAction(entry, REPLACE))) {
      return withoutDirectives(patch);
    }
    for (JsonNode entry : withoutDirectives(patch)) {
      int index = keys(merged).indexOf(key(entry));
      if (index < 0) {
        merged.add(entry);
      } else {
        merged.set(index, mergeEntries.apply((ObjectNode) merged.get(index), (ObjectNode) entry));
      }
    }
    return merged;
  }

  private List<JsonNode> withoutDeleted(JsonNode stored, JsonNode patch) {
    List<String> deleted = keys(Iterables.filter(patch, entry -> hasAction(entry, DELETE)));
    return Json.elements(stored).filter(entry -> !deleted.contains(key(entry))).toList();
  }

  private static List<JsonNode> withoutDirectives(JsonNode patch) {
    return Json.elements(patch).filter(entry -> !isDirective(entry)).toList();
  }

  private static boolean isDirective(JsonNode entry) {
    return entry.has(PATCH);
  }

  private static boolean hasAction(JsonNode entry, String action) {
    return entry.path(PATCH).asText().equals(action);
  }

  /**
   * Interleaves two sequences: the entries that {@code order} names, in that order, and the other
   * entries, in their stored order. An unnamed entry precedes the next named entry only if it was
   * stored before that entry. For example, the stored order [a, x, b] and the order [b, a] give [x,
   * b, a].
   */
  private ArrayNode sort(List<JsonNode> entries, List<String> order, List<String> storedOrder) {
    Deque<JsonNode> named = select(entries, order);
    Deque<JsonNode> others = select(entries, storedOrder);
    others.removeIf(entry -> order.contains(key(entry)));
    ArrayNode sorted = Json.object().arrayNode();
    for (JsonNode entry : named) {
      // A new entry has the index -1, so no unnamed entry is moved before it.
      int storedAt = storedOrder.indexOf(key(entry));
      while (!others.isEmpty() && storedOrder.indexOf(key(others.getFirst())) < storedAt) {
        sorted.add(others.removeFirst());
      }
      sorted.add(entry);
    }
    return sorted.addAll(others);
  }

  /** Returns the entries that have one of the keys, in the order of the keys. */
  private Deque<JsonNode> select(List<JsonNode> entries, List<String> keys) {
    return entries.stream()
        .filter(entry -> keys.contains(key(entry)))
        .sorted(Comparator.comparingInt(entry -> keys.indexOf(key(entry))))
        .collect(toCollection(ArrayDeque::new));
  }

  private List<String> keys(Iterable<JsonNode> entries) {
    return Json.elements(entries).map(this::key).toList();
  }

  private String key(JsonNode entry) {
    if (!entry.has(mergeKey)) {
      throw invalid("the entry " + entry + " lacks the merge key " + mergeKey);
    }
    if (!entry.path(mergeKey).isTextual()) {
      throw unsupported("a merge key that is not a string, as in " + entry + ",");
    }
    return entry.path(mergeKey).textValue();
  }
}
