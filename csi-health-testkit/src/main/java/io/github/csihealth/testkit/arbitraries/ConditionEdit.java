package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.testkit.arbitraries.ConditionArbitraries.MAX_SIZE;

import com.google.common.base.Ascii;
import io.github.csihealth.model.HealthCondition;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.function.UnaryOperator;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;

/**
 * A small change to a list of conditions. It is generated without the list, so that both shrink
 * independently.
 *
 * @param position selects the condition to change
 * @param choice selects the new value of the field
 * @param other the condition to add, or the source of a new message
 * @param unknown the conditions of a wholly unknown report
 */
record ConditionEdit<C extends HealthCondition<C>>(
    Kind kind, ConditionField<C> field, int position, int choice, C other, List<C> unknown) {

  /** An edit shrinks toward the first kind. */
  enum Kind {
    EQUAL(3),
    HEALTHY(4),
    REMOVE(3),
    /** Its weight is per field. */
    FIELD(4),
    MESSAGE(6),
    CASE_OF_REASON(3),
    END_OF_REASON(1),
    REORDER(3),
    UNKNOWN(4),
    ADD(5),
    ADD_UNKNOWN(2),
    ADD_AND_MESSAGE(3),
    REPLACE_ALL(1),
    ADD_BEYOND_THE_LIMIT(1);

    private final int weight;

    Kind(int weight) {
      this.weight = weight;
    }
  }

  static <C extends HealthCondition<C>> Arbitrary<ConditionEdit<C>> any(
      ConditionArbitraries<C> conditions) {
    List<ConditionField<C>> fields = ConditionField.allOf(conditions.type());
    var kinds = new ArrayList<Tuple.Tuple2<Integer, Kind>>();
    for (Kind kind : Kind.values()) {
      kinds.add(Tuple.of(kind == Kind.FIELD ? kind.weight * fields.size() : kind.weight, kind));
    }
    return Combinators.combine(
            Arbitraries.frequency(kinds),
            Arbitraries.of(fields),
            Arbitraries.integers().between(0, MAX_SIZE - 1),
            Arbitraries.of(0, 1, 2, 3),
            conditions.valid(),
            conditions.unknownLists())
        .as(ConditionEdit<C>::new)
        .withoutEdgeCases();
  }

  /** Returns what a driver reports after these conditions were stored. No key occurs twice. */
  List<C> from(List<C> stored) {
    // As from the wire, no reason is the same object as a stored one.
    return applyTo(stored).stream()
        .map(each -> each.with(String.valueOf(each.reason().toCharArray()), each.message()))
        .toList();
  }

  private List<C> applyTo(List<C> stored) {
    var next = new ArrayList<>(stored.stream().filter(C::isKnown).toList());
    if (kind == Kind.UNKNOWN) {
      return unknown;
    }
    if (next.isEmpty()) {
      return switch (kind) {
        case EQUAL, REORDER -> stored;
        case HEALTHY, REMOVE -> List.of();
        case ADD_UNKNOWN, MESSAGE -> unknown;
        default -> List.of(other);
      };
    }
    int index = position % next.size();
    switch (kind) {
      case EQUAL, UNKNOWN -> {}
      case HEALTHY -> next.clear();
      case REMOVE -> next.remove(index);
      case FIELD -> replace(next, index, field.variantsOf(next.get(index)));
      case MESSAGE -> edit(next, index, this::withOtherMessage);
      case CASE_OF_REASON -> edit(next, index, ConditionEdit::withReasonInOtherCase);
      case END_OF_REASON -> edit(next, index, ConditionEdit::withOtherEndOfReason);
      case REORDER -> Collections.swap(next, index, (index + 1) % next.size());
      case ADD -> add(next);
      case ADD_UNKNOWN -> next.add(index, unknown.get(0).with("Unplugged", ""));
      case ADD_AND_MESSAGE -> {
        edit(next, index, this::withOtherMessage);
        add(next);
      }
      case REPLACE_ALL -> {
        next.clear();
        add(next);
      }
      case ADD_BEYOND_THE_LIMIT -> {
        while (next.size() <= MAX_SIZE) {
          add(next);
        }
      }
    }
    return next;
  }

  private void edit(List<C> conditions, int index, UnaryOperator<C> change) {
    replace(conditions, index, List.of(change.apply(conditions.get(index))));
  }

  /** Replaces a condition with one of the candidates, unless each has the key of another. */
  private void replace(List<C> conditions, int index, List<C> candidates) {
    C old = conditions.remove(index);
    List<C> free = candidates.stream().filter(each -> isNew(each, conditions)).toList();
    conditions.add(index, free.isEmpty() ? old : free.get(choice % free.size()));
  }

  private void add(List<C> conditions) {
    C added = other;
    for (int i = 0; !isNew(added, conditions); i++) {
      added = other.with("Disk" + i, other.message());
    }
    conditions.add(position % (conditions.size() + 1), added);
  }

  private C withOtherMessage(C condition) {
    String message = choice == 3 ? inOtherCase(condition.message()) : other.message();
    return condition.with(
        condition.reason(), message.equals(condition.message()) ? "rebuilding" : message);
  }

  private static <C extends HealthCondition<C>> C withReasonInOtherCase(C condition) {
    return condition.with(inOtherCase(condition.reason()), condition.message());
  }

  private static String inOtherCase(String text) {
    String upper = Ascii.toUpperCase(text);
    return upper.equals(text) ? Ascii.toLowerCase(text) : upper;
  }

  private static <C extends HealthCondition<C>> C withOtherEndOfReason(C condition) {
    String reason = condition.reason();
    return condition.with(
        reason.replaceFirst(".?$", reason.endsWith("X") ? "Y" : "X"), condition.message());
  }

  private boolean isNew(C condition, List<C> conditions) {
    return conditions.stream().noneMatch(each -> each.compareTo(condition) == 0);
  }
}
