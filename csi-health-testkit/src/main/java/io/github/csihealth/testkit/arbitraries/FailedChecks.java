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

/** Adds a failed check to reports and updates. */
final class FailedChecks {

  private FailedChecks() {}

  /** Adds one to a third of the values. Shrinking removes it if a property fails without it. */
  static <T> Arbitrary<T> sometimes(Arbitrary<T> values, UnaryOperator<T> addFailedCheck) {
    Arbitrary<Boolean> failures = Arbitraries.frequency(Tuple.of(2, false), Tuple.of(1, true));
    return Combinators.combine(values, failures)
        .as((value, hasFailed) -> hasFailed ? addFailedCheck.apply(value) : value);
  }

  static VolumeHealthReport addTo(VolumeHealthReport report) {
    return VolumeHealthReport.combine(List.of(report, VolumeHealthReport.UNKNOWN));
  }

  static StorageHealthReport addTo(StorageHealthReport report) {
    return StorageHealthReport.combine(List.of(report, StorageHealthReport.UNKNOWN));
  }

  static VolumeUpdate addTo(VolumeUpdate update) {
    return new VolumeUpdate(update.stored(), update.reported(), true);
  }

  static StorageUpdate addTo(StorageUpdate update) {
    return new StorageUpdate(update.stored(), update.reported(), true);
  }
}
