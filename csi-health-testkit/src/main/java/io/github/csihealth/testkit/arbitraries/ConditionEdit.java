package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.testkit.arbitraries.ConditionLists.MAX_SIZE;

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
 * <p>No edit gives two conditions the same key, which is their status, reason and modes.
 *
 * @param field the field that a {@link Kind#FIELD} edit changes
 * @param position selects the condition to change, modulo the size of the list
 * @param variant selects the new value of a field or message
 * @param other the condition to add, or the source of a new message
 * @param unknown the conditions of a wholly unknown report
 */
record ConditionEdit<C extends HealthCondition<C>>(
    Kind kind, ConditionField<C> field, int position, Variant variant, C other, List<C> unknown) {

  /**
   * Selects a new value. The two components are unrelated: an edit of a field depends only on
   * {@code index}, and an edit of a message only on {@code changesOnlyCase}. So one random draw
   * serves both.
   *
   * @param index selects among the possible values of a field, modulo their number
   * @param changesOnlyCase whether a new message is the old message in another case, instead of the
   *     message of {@code other}
   */
  record Variant(int index, boolean changesOnlyCase) {}

  /** What an edit does, with its relative frequency. An edit shrinks toward the first kind. */
  enum Kind {
    EQUAL(3),
    HEALTHY(4),
    REMOVE(3),
    /** Changes one field. The weight is multiplied by the number of fields. */
    FIELD(4),
    MESSAGE(6),
    CASE_OF_REASON(3),
    END_OF_REASON(1),
    REORDER(3),
    UNKNOWN(4),
    ADD(5),
    ADD_UNKNOWN(3),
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
    List<ConditionField<C>> fields = ConditionField.allOf(conditions.templates().type());
    var kinds = new ArrayList<Tuple.Tuple2<Integer, Kind>>();
    for (Kind kind : Kind.values()) {
      kinds.add(Tuple.of(kind == Kind.FIELD ? kind.weight * fields.size() : kind.weight, kind));
    }
    return Combinators.combine(
            Arbitraries.frequency(kinds),
            Arbitraries.of(fields),
            Arbitraries.integers().between(0, MAX_SIZE - 1),
            variants(),
            conditions.valid(),
            conditions.unknownLists())
        .as(ConditionEdit<C>::new)
        .withoutEdgeCases();
  }

  /**
   * Generates four indexes, because a field has at most four other values to choose from. One in
   * four variants changes only the case of a message.
   */
  private static Arbitrary<Variant> variants() {
    return Arbitraries.of(
        new Variant(0, /* changesOnlyCase= */ false),
        new Variant(1, /* changesOnlyCase= */ false),
        new Variant(2, /* changesOnlyCase= */ false),
        new Variant(3, /* changesOnlyCase= */ true));
  }

  /** Returns the conditions that a driver reports next, after the given ones were stored. */
  List<C> nextReport(List<C> stored) {
    // Copy each reason into a new String, as parsing a response does, so that code under test that
    // compares reasons with == fails.
    return applyTo(stored).stream()
        .map(each -> each.with(String.valueOf(each.reason().toCharArray()), each.message()))
        .toList();
  }

  private List<C> applyTo(List<C> stored) {
    var next = new ArrayList<>(stored.stream().filter(HealthCondition::isKnown).toList());
    if (next.isEmpty()) {
      return applyWithoutKnownConditions(stored);
    }
    int index = position % next.size();
    switch (kind) {
      case EQUAL -> {}
      case UNKNOWN -> {
        return unknown;
      }
      case HEALTHY -> next.clear();
      case REMOVE -> next.remove(index);
      case FIELD -> replace(next, index, field.variantsOf(next.get(index)));
      case MESSAGE -> edit(next, index, this::withOtherMessage);
      case CASE_OF_REASON -> edit(next, index, ConditionEdit::withReasonInOtherCase);
      case END_OF_REASON -> edit(next, index, ConditionEdit::withOtherEndOfReason);
      case REORDER -> Collections.swap(next, index, (index + 1) % next.size());
      case ADD -> addOther(next);
      case ADD_UNKNOWN -> next.add(index, unknown.getFirst().with("Unplugged", ""));
      case ADD_AND_MESSAGE -> {
        edit(next, index, this::withOtherMessage);
        addOther(next);
      }
      case REPLACE_ALL -> {
        next.clear();
        addOther(next);
      }
      case ADD_BEYOND_THE_LIMIT -> {
        while (next.size() <= MAX_SIZE) {
          addOther(next);
        }
      }
    }
    return next;
  }

  /**
   * Handles a stored list that is empty or wholly unknown. It has no condition to edit, so each
   * kind maps to one of four reports: the same, a healthy one, an unknown one, or a new fault.
   */
  private List<C> applyWithoutKnownConditions(List<C> stored) {
    return switch (kind) {
      case EQUAL, REORDER -> stored;
      case HEALTHY, REMOVE -> List.of();
      case UNKNOWN, ADD_UNKNOWN -> unknown;
      // Without a known condition, the nearest thing to a new message is a new unknown report.
      case MESSAGE -> unknown;
      case FIELD, CASE_OF_REASON, END_OF_REASON -> List.of(other);
      case ADD, ADD_AND_MESSAGE, REPLACE_ALL, ADD_BEYOND_THE_LIMIT -> List.of(other);
    };
  }

  private void edit(List<C> conditions, int index, UnaryOperator<C> change) {
    replace(conditions, index, List.of(change.apply(conditions.get(index))));
  }

  /**
   * Replaces a condition with a candidate whose key is unused. Keeps the condition if there is no
   * such candidate.
   */
  private void replace(List<C> conditions, int index, List<C> candidates) {
    C old = conditions.remove(index);
    List<C> free = candidates.stream().filter(each -> hasUnusedKey(each, conditions)).toList();
    conditions.add(index, free.isEmpty() ? old : free.get(variant.index() % free.size()));
  }

  /** Inserts {@code other}, under a new reason if its key is taken. */
  private void addOther(List<C> conditions) {
    C added = other;
    for (int i = 0; !hasUnusedKey(added, conditions); i++) {
      added = other.with("Disk" + i, other.message());
    }
    conditions.add(position % (conditions.size() + 1), added);
  }

  private C withOtherMessage(C condition) {
    String message = variant.changesOnlyCase() ? inOtherCase(condition.message()) : other.message();
    // Fall back to a fixed text, so that the edit still changes the message.
    boolean isUnchanged = message.equals(condition.message());
    return condition.with(condition.reason(), isUnchanged ? "rebuilding" : message);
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
    String newLastCharacter = reason.endsWith("X") ? "Y" : "X";
    return condition.with(reason.replaceFirst(".?$", newLastCharacter), condition.message());
  }

  private boolean hasUnusedKey(C condition, List<C> conditions) {
    return conditions.stream().noneMatch(each -> each.compareTo(condition) == 0);
  }
}
