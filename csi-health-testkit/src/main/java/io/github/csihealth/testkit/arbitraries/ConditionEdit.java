package io.github.csihealth.testkit.arbitraries;

import io.github.csihealth.model.HealthCondition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/**
 * A small change to a list of conditions. It is generated without the list, so that both shrink
 * independently.
 *
 * @param position selects the condition to change
 * @param other the condition to add, or the source of a new message
 */
record ConditionEdit<C extends HealthCondition<C>>(
    ConditionArbitraries<C> conditions, Kind kind, int position, C other, C unknown) {

  enum Kind {
    EQUAL,
    HEALTHY,
    MESSAGE,
    STATUS,
    ADD,
    REMOVE,
    REORDER,
    UNKNOWN
  }

  static <C extends HealthCondition<C>> Arbitrary<ConditionEdit<C>> any(
      ConditionArbitraries<C> conditions) {
    Arbitrary<Kind> kinds =
        Arbitraries.frequency(
            Tuple.of(2, Kind.EQUAL),
            Tuple.of(2, Kind.HEALTHY),
            Tuple.of(5, Kind.MESSAGE),
            Tuple.of(3, Kind.STATUS),
            Tuple.of(3, Kind.ADD),
            Tuple.of(3, Kind.REMOVE),
            Tuple.of(4, Kind.REORDER),
            Tuple.of(2, Kind.UNKNOWN));
    return Combinators.combine(
            kinds,
            Arbitraries.integers().between(0, ConditionArbitraries.MAX_SIZE - 1),
            conditions.valid(),
            conditions.unrecognized())
        .as(
            (kind, position, other, unknown) ->
                new ConditionEdit<C>(conditions, kind, position, other, unknown))
        .withoutEdgeCases();
  }

  /** Changes the recognized conditions. They stay equal if the result would be invalid. */
  List<C> from(List<C> stored) {
    var next = new ArrayList<>(stored.stream().filter(C::isKnown).toList());
    if (kind == Kind.UNKNOWN) {
      return List.of(unknown);
    }
    if (next.isEmpty()) {
      return kind == Kind.EQUAL || kind == Kind.HEALTHY ? List.of() : List.of(other);
    }
    int index = position % next.size();
    C old = next.get(index);
    switch (kind) {
      case HEALTHY -> next.clear();
      case MESSAGE -> next.set(index, old.with(old.reason(), messageOtherThan(old.message())));
      case STATUS -> {
        List<C> free =
            conditions.withEachStatus().apply(old).stream().filter(c -> isNew(c, stored)).toList();
        next.set(index, free.isEmpty() ? old : free.get(position % free.size()));
      }
      case ADD -> {
        if (next.size() < ConditionArbitraries.MAX_SIZE && isNew(other, stored)) {
          next.add(position % (next.size() + 1), other);
        }
      }
      case REMOVE -> next.remove(index);
      case REORDER -> Collections.swap(next, index, (index + 1) % next.size());
      case EQUAL, UNKNOWN -> {}
    }
    return List.copyOf(next);
  }

  private String messageOtherThan(String old) {
    return other.message().equals(old) ? "rebuilding" : other.message();
  }

  private boolean isNew(C condition, List<C> stored) {
    return stored.stream().noneMatch(c -> c.compareTo(condition) == 0);
  }
}
