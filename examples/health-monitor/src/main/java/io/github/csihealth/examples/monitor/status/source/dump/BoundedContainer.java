package io.github.csihealth.examples.monitor.status.source.dump;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ContainerNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

/**
 * A JSON array or object that is being filled within a {@link ValueBudget}. If its content exceeds
 * the budget, the container is emptied and stays empty, so that the rest of the enclosing object
 * fits.
 */
final class BoundedContainer {

  private final ContainerNode<?> node;
  private final ValueBudget budget;
  private final int startMark;
  private boolean hasOverflowed;

  BoundedContainer(ContainerNode<?> node, ValueBudget budget) {
    this.node = node;
    this.budget = budget;
    startMark = budget.mark();
  }

  /** Sets a field. The container must be an object. */
  void addField(String name, JsonNode value) {
    if (reserveOrEmpty()) {
      ((ObjectNode) node).set(name, value);
    }
  }

  /** Appends an element. The container must be an array. */
  void addElement(JsonNode value) {
    if (reserveOrEmpty()) {
      ((ArrayNode) node).add(value);
    }
  }

  JsonNode node() {
    return node;
  }

  /** Spends one value of the budget and returns true, or else empties the container. */
  private boolean reserveOrEmpty() {
    budget.spend(1);
    if (hasOverflowed || budget.isExceeded()) {
      hasOverflowed = true;
      node.removeAll();
      budget.discardSince(startMark);
      return false;
    }
    return true;
  }
}
