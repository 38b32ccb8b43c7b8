package io.github.csihealth.architecture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthDiff;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.testkit.assertions.HealthAssertions;
import java.lang.reflect.RecordComponent;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Several methods compare conditions field by field. This test changes one record component at a
 * time, and checks what each of them makes of it. A new component fails until it has a rule here.
 */
class ConditionFieldsTest {

  /** What a difference in a field means. */
  private enum Role {
    /** It is another condition. */
    KEY,
    /** The same condition has changed. */
    DETAIL,
    /** The condition has not changed, and only {@code equals} sees the difference. */
    TIME
  }

  private record Rule(Role role, Object before, Object after) {}

  // The status is UNKNOWN with the text of a known status. Only then can the status and its text
  // each change without the other.
  private static final Map<Class<?>, Map<String, Rule>> RULES =
      Map.of(
          VolumeHealthCondition.class,
          Map.of(
              "status",
              new Rule(Role.KEY, VolumeHealthStatusType.UNKNOWN, VolumeHealthStatusType.DEGRADED),
              "statusText",
              new Rule(Role.KEY, "Degraded", "Frozen"),
              "reason",
              new Rule(Role.KEY, "Slow", "Full"),
              "message",
              new Rule(Role.DETAIL, "one", "two")),
          StorageHealthCondition.class,
          Map.of(
              "status",
              new Rule(
                  Role.KEY,
                  StorageHealthStatusType.UNKNOWN,
                  StorageHealthStatusType.STORAGE_DEGRADED),
              "statusText",
              new Rule(Role.KEY, "StorageDegraded", "Frozen"),
              "reason",
              new Rule(Role.KEY, "Slow", "Full"),
              "message",
              new Rule(Role.DETAIL, "one", "two"),
              "accessMode",
              new Rule(Role.KEY, AccessMode.READ_WRITE_ONCE, AccessMode.READ_WRITE_MANY),
              "volumeMode",
              new Rule(Role.KEY, VolumeMode.BLOCK, VolumeMode.FILESYSTEM),
              "lastTransitionTime",
              new Rule(Role.TIME, Instant.EPOCH, Instant.EPOCH.plusSeconds(1))));

  @ParameterizedTest
  @MethodSource("changesOfOneField")
  <C extends HealthCondition<C>> void equalsSeesEachField(Role role, C before, C after) {
    assertThat(before).as(role.name()).isNotEqualTo(after).doesNotHaveSameHashCodeAs(after);
  }

  @ParameterizedTest
  @MethodSource("changesOfOneField")
  <C extends HealthCondition<C>> void compareToSeesTheKey(Role role, C before, C after) {
    switch (role) {
      case KEY -> assertThat(before).isNotEqualByComparingTo(after);
      case DETAIL, TIME -> assertThat(before).isEqualByComparingTo(after);
    }
  }

  @ParameterizedTest
  @MethodSource("changesOfOneField")
  <C extends HealthCondition<C>> void aDiffSeesAllButTheTime(Role role, C before, C after) {
    HealthDiff<C> expected =
        switch (role) {
          case KEY -> new HealthDiff<>(List.of(after), List.of(before), List.of());
          case DETAIL -> new HealthDiff<>(List.of(), List.of(), List.of(after));
          case TIME -> new HealthDiff<C>(List.of(), List.of(), List.of());
        };

    HealthDiff<?> actual =
        before instanceof VolumeHealthCondition
            ? volumeStatus(before).diff(volumeStatus(after))
            : storageStatus(before).diff(storageStatus(after));

    assertThat(actual).isEqualTo(expected);
  }

  @ParameterizedTest
  @MethodSource("changesOfOneField")
  void aHealthChangeSeesAllButTheTime(
      Role role, HealthCondition<?> before, HealthCondition<?> after) {
    HealthChange expected =
        switch (role) {
          case KEY -> HealthChange.CONDITIONS;
          case DETAIL -> HealthChange.MESSAGES;
          case TIME -> HealthChange.NONE;
        };

    HealthChange actual =
        before instanceof VolumeHealthCondition
            ? HealthChange.between(volumeStatus(before), volumeStatus(after))
            : HealthChange.between(storageStatus(before), storageStatus(after));

    assertThat(actual).isEqualTo(expected);
  }

  @ParameterizedTest
  @MethodSource("changesOfOneField")
  void hasExactlyConditionsSeesAllButTheTime(
      Role role, HealthCondition<?> before, HealthCondition<?> after) {
    Throwable failure = catchThrowable(() -> assertHasExactly(before, after));

    if (role == Role.TIME) {
      assertThat(failure).isNull();
    } else {
      assertThat(failure).isInstanceOf(AssertionError.class);
    }
  }

  private static void assertHasExactly(HealthCondition<?> actual, HealthCondition<?> expected) {
    if (actual instanceof VolumeHealthCondition) {
      HealthAssertions.assertThat(volumeStatus(actual))
          .hasExactlyConditions(volumeStatus(expected).conditions());
    } else {
      HealthAssertions.assertThat(storageStatus(actual))
          .hasExactlyConditions(storageStatus(expected).conditions());
    }
  }

  /**
   * For each component of each kind of condition: its role, and two conditions that differ in it.
   */
  static List<Arguments> changesOfOneField() throws ReflectiveOperationException {
    var changes = new ArrayList<Arguments>();
    for (Class<?> type : HealthCondition.class.getPermittedSubclasses()) {
      RecordComponent[] fields = type.getRecordComponents();
      Object[] values = Stream.of(fields).map(field -> ruleOf(field).before()).toArray();
      for (int i = 0; i < fields.length; i++) {
        Rule rule = ruleOf(fields[i]);
        Object[] changed = values.clone();
        changed[i] = rule.after();
        changes.add(
            argumentSet(
                nameOf(fields[i]), rule.role(), create(type, values), create(type, changed)));
      }
    }
    return changes;
  }

  private static Rule ruleOf(RecordComponent field) {
    Rule rule = RULES.getOrDefault(field.getDeclaringRecord(), Map.of()).get(field.getName());
    if (rule == null) {
      throw new AssertionError(
          nameOf(field) + " is new. Decide what a difference in it means, and add it to RULES");
    }
    return rule;
  }

  private static String nameOf(RecordComponent field) {
    return field.getDeclaringRecord().getSimpleName() + "." + field.getName();
  }

  /** Calls the canonical constructor of a record. */
  private static Object create(Class<?> type, Object[] values) throws ReflectiveOperationException {
    Class<?>[] parameters =
        Stream.of(type.getRecordComponents())
            .map(RecordComponent::getType)
            .toArray(Class<?>[]::new);
    return type.getConstructor(parameters).newInstance(values);
  }

  private static VolumeHealthStatus volumeStatus(HealthCondition<?> condition) {
    return VolumeHealthStatus.ABSENT.with((VolumeHealthCondition) condition);
  }

  private static StorageHealthStatus storageStatus(HealthCondition<?> condition) {
    return StorageHealthStatus.ABSENT.with((StorageHealthCondition) condition);
  }
}
