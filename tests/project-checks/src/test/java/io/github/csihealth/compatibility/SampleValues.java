package io.github.csihealth.compatibility;

import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ClaimWrite;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Creates values of the public types by reflection, so that no new component is overlooked. */
final class SampleValues {
  private static final Instant TIME = Instant.parse("2026-03-01T10:00:00Z");

  private SampleValues() {}

  /**
   * Returns a value with something in each component, and one that is as empty as the type allows.
   * For an enum, the only sample is the array of its constants.
   */
  static List<Object> of(Class<?> type) {
    if (type.isEnum()) {
      return List.of((Object) type.getEnumConstants());
    }
    return List.of(full(type, /* name= */ "", type), empty(type));
  }

  /**
   * Returns a value with something in each component.
   *
   * @param name the name of the component that gets the value, which becomes the text of a string
   * @param owner the record that has this component
   */
  private static Object full(Type type, String name, Class<?> owner) {
    return switch (type) {
      case ParameterizedType generic -> fullContainer(generic, name, owner);
      case TypeVariable<?> _ -> full(VolumeHealthCondition.class, name, owner);
      case Class<?> record when record.isRecord() -> fullRecord(record);
      case Class<?> plain -> fullScalar(plain, name);
      default -> throw noSample(type);
    };
  }

  private static Object fullContainer(ParameterizedType type, String name, Class<?> owner) {
    Type container = type.getRawType();
    Type[] arguments = type.getActualTypeArguments();
    if (container == HealthCondition.class) {
      return fullRecord(VolumeHealthCondition.class);
    }
    if (arguments[0] == ClaimWrite.class) {
      return Optional.empty(); // A write belongs to the running writer, and has no JSON form.
    }
    Object first = arguments[0] == owner ? empty(owner) : full(arguments[0], name, owner);
    if (container == List.class) {
      return List.of(first);
    } else if (container == Set.class) {
      return Set.of(first);
    } else if (container == Optional.class) {
      return Optional.of(first);
    } else if (container == Map.class) {
      return Map.of(first, full(arguments[1], "value", owner));
    }
    throw noSample(type);
  }

  private static Object fullRecord(Class<?> type) {
    var values = new ArrayList<Object>();
    for (RecordComponent component : type.getRecordComponents()) {
      values.add(full(component.getGenericType(), component.getName(), type));
    }
    return construct(type, values);
  }

  private static Object fullScalar(Class<?> type, String name) {
    if (type.isEnum()) {
      return type.getEnumConstants()[0];
    } else if (type == String.class) {
      return name;
    } else if (type == boolean.class) {
      return true;
    } else if (type.isPrimitive()) {
      return 7; // The constructor call widens it to a long or a double.
    } else if (type == Instant.class) {
      return TIME;
    } else if (type == Duration.class) {
      return Duration.ofSeconds(90);
    } else if (type == VolumeHealthReport.class) {
      return VolumeHealthReport.of((VolumeHealthCondition) fullRecord(VolumeHealthCondition.class));
    } else if (type == StorageHealthReport.class) {
      return StorageHealthReport.of(
          (StorageHealthCondition) fullRecord(StorageHealthCondition.class));
    }
    throw noSample(type);
  }

  private static Object empty(Class<?> type) {
    if (type.isRecord()) {
      return emptyRecord(type);
    } else if (type == String.class) {
      return "";
    } else if (type == boolean.class) {
      return false;
    } else if (type.isPrimitive()) {
      return 0;
    } else if (type == List.class) {
      return List.of();
    } else if (type == Set.class) {
      return Set.of();
    } else if (type == Map.class) {
      return Map.of();
    } else if (type == Optional.class) {
      return Optional.empty();
    } else if (type == HealthCondition.class) {
      return emptyRecord(VolumeHealthCondition.class);
    } else if (type == VolumeHealthReport.class) {
      return VolumeHealthReport.HEALTHY;
    } else if (type == StorageHealthReport.class) {
      return StorageHealthReport.HEALTHY;
    }
    return fullScalar(type, /* name= */ ""); // An enum or a time cannot be empty.
  }

  private static Object emptyRecord(Class<?> type) {
    var values = new ArrayList<@Nullable Object>();
    for (RecordComponent component : type.getRecordComponents()) {
      boolean isNullable = component.getAnnotatedType().isAnnotationPresent(Nullable.class);
      values.add(isNullable ? null : empty(component.getType()));
    }
    return construct(type, values);
  }

  private static Object construct(Class<?> type, List<? extends @Nullable Object> values) {
    Class<?>[] parameters =
        Stream.of(type.getRecordComponents()).map(RecordComponent::getType).toArray(Class[]::new);
    try {
      return type.getConstructor(parameters).newInstance(values.toArray());
    } catch (ReflectiveOperationException e) {
      throw new AssertionError("cannot create a " + type.getName() + " from " + values, e);
    }
  }

  private static AssertionError noSample(Type type) {
    return new AssertionError("add a sample of " + type.getTypeName() + " to SampleValues");
  }
}
