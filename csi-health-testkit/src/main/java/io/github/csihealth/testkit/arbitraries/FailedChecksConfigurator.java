package io.github.csihealth.testkit.arbitraries;

import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.StorageUpdate;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.VolumeUpdate;
import java.util.List;
import java.util.function.UnaryOperator;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.Tuple;
import net.jqwik.api.configurators.ArbitraryConfigurator;
import net.jqwik.api.providers.TypeUsage;

/**
 * Implements {@link WithFailedChecks}. jqwik loads this class as a service, so tests do not use it
 * directly.
 *
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // Error Prone does not allow @hidden on a class.
public final class FailedChecksConfigurator implements ArbitraryConfigurator {

  /** Applies {@link WithFailedChecks}, also to the values of a {@code @Provide} method. */
  @Override
  @SuppressWarnings({
    "unchecked", // Adding a failed check keeps the type.
    "NullAway" // NullAway sees jqwik's nullable bound of T.
  })
  public <T> Arbitrary<T> configure(Arbitrary<T> values, TypeUsage type) {
    if (!type.isAnnotated(WithFailedChecks.class)) {
      return values;
    }
    UnusedAnnotationHook.recordUse(WithFailedChecks.class);
    return (Arbitrary<T>) withFailedChecks(values, type.getRawType());
  }

  private static Arbitrary<?> withFailedChecks(Arbitrary<?> values, Class<?> type) {
    if (type == VolumeHealthReport.class) {
      return sometimes(
          values.map(VolumeHealthReport.class::cast), FailedChecksConfigurator::plusFailedCheck);
    }
    if (type == StorageHealthReport.class) {
      return sometimes(
          values.map(StorageHealthReport.class::cast), FailedChecksConfigurator::plusFailedCheck);
    }
    if (type == VolumeUpdate.class) {
      return sometimes(
          values.map(VolumeUpdate.class::cast), FailedChecksConfigurator::plusFailedCheck);
    }
    if (type == StorageUpdate.class) {
      return sometimes(
          values.map(StorageUpdate.class::cast), FailedChecksConfigurator::plusFailedCheck);
    }
    throw new IllegalArgumentException(
        "@WithFailedChecks applies to reports and updates, not to "
            + type.getSimpleName()
            + ". Remove it, or move it to the type argument, as in List<@WithFailedChecks VolumeHealthReport>");
  }

  /**
   * Adds a failed check to a third of the values. Shrinking removes the failed check if the
   * property also fails without it.
   */
  private static <T> Arbitrary<T> sometimes(Arbitrary<T> values, UnaryOperator<T> addFailedCheck) {
    Arbitrary<Boolean> failures = Arbitraries.frequency(Tuple.of(2, false), Tuple.of(1, true));
    return Combinators.combine(values, failures)
        .as((value, hasFailed) -> hasFailed ? addFailedCheck.apply(value) : value);
  }

  static VolumeHealthReport plusFailedCheck(VolumeHealthReport report) {
    return VolumeHealthReport.combine(List.of(report, VolumeHealthReport.UNKNOWN));
  }

  static StorageHealthReport plusFailedCheck(StorageHealthReport report) {
    return StorageHealthReport.combine(List.of(report, StorageHealthReport.UNKNOWN));
  }

  private static VolumeUpdate plusFailedCheck(VolumeUpdate update) {
    return new VolumeUpdate(update.stored(), update.reported(), /* hasFailedCheck= */ true);
  }

  private static StorageUpdate plusFailedCheck(StorageUpdate update) {
    return new StorageUpdate(update.stored(), update.reported(), /* hasFailedCheck= */ true);
  }
}
