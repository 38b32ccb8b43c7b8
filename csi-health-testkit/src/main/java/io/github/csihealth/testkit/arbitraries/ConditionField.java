package io.github.csihealth.testkit.arbitraries;

import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.internal.HealthSchema;
import java.lang.reflect.RecordComponent;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A field of a condition that a driver sets. The fields and their values are read from the record
 * type, so the generators cover a new field or enum constant without being changed. Only the
 * statuses of a volume are limited to the {@linkplain HealthSchema#defaultStatuses default ones}.
 */
record ConditionField<C>(Class<C> type, RecordComponent component) {

  /**
   * The fields that a driver does not set: the status text is derived, and the time is added when
   * stored.
   */
  private static final Set<String> NOT_REPORTED = Set.of("statusText", "lastTransitionTime");

  /** The values for a String field. Each is valid both as a reason and as a message. */
  private static final List<String> TEXTS = List.of("Rebuilding", "Rebuilding2", "PathsLost", "R");

  static <C> List<ConditionField<C>> allOf(Class<C> type) {
    return Stream.of(type.getRecordComponents())
        .filter(component -> !NOT_REPORTED.contains(component.getName()))
        .map(component -> new ConditionField<C>(type, component))
        .toList();
  }

  /** Returns valid copies of the condition that differ from it in this field alone. */
  List<C> variantsOf(C condition) {
    var variants = new ArrayList<C>();
    for (Object value : values()) {
      if (!Objects.equals(value, read(component, condition))) {
        variants.add(with(condition, value));
      }
    }
    return variants;
  }

  /** Returns the valid values to try for this field. */
  private List<@Nullable Object> values() {
    if (component.getType() == String.class) {
      return new ArrayList<>(TEXTS);
    }
    var values = new ArrayList<@Nullable Object>();
    for (Object constant : component.getType().getEnumConstants()) {
      if (!constant.toString().equals("UNKNOWN")) {
        values.add(constant);
      }
    }
    if (component.getType() == VolumeHealthStatusType.class) {
      values.retainAll(HealthSchema.defaultStatuses());
    }
    // Each enum field but the status may be null. This goes by the field's name, because the
    // @Nullable annotation need not be on the class path at runtime.
    if (!component.getName().equals("status")) {
      values.add(null);
    }
    return values;
  }

  /** Returns a copy of the condition in which this field has the value. */
  private C with(C condition, @Nullable Object value) {
    var types = new ArrayList<Class<?>>();
    var arguments = new ArrayList<@Nullable Object>();
    for (RecordComponent each : type.getRecordComponents()) {
      types.add(each.getType());
      arguments.add(each.getName().equals(component.getName()) ? value : read(each, condition));
    }
    try {
      return type.getConstructor(types.toArray(Class<?>[]::new)).newInstance(arguments.toArray());
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot copy " + condition, e);
    }
  }

  private @Nullable Object read(RecordComponent field, C condition) {
    try {
      return field.getAccessor().invoke(condition);
    } catch (ReflectiveOperationException e) {
      throw new LinkageError("cannot read " + field, e);
    }
  }
}
