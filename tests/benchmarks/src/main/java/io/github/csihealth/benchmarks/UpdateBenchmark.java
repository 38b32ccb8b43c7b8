package io.github.csihealth.benchmarks;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.HealthReconciler;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Param;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.Setup;
import org.openjdk.jmh.annotations.State;

/** The update rule for a volume whose health did not change. */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class UpdateBenchmark {

  private static final Instant NOW = Instant.parse("2026-12-01T12:00:00Z");

  @Param({"1", "3", "16"})
  public int conditions;

  private VolumeHealthStatus stored;
  private VolumeHealthReport report;

  @Setup
  public void create() {
    stored = new VolumeHealthStatus(conditions(), NOW);
    report = VolumeHealthReport.of(conditions());
  }

  /** New strings each time, as they come from a server and from a driver. */
  private List<VolumeHealthCondition> conditions() {
    return IntStream.range(0, conditions)
        .mapToObj(i ->
            new VolumeHealthCondition(
                VolumeHealthStatusType.DEGRADED, "ReplicaDown" + i, i + " of 16 replicas are down"))
        .toList();
  }

  @Benchmark
  public VolumeHealthStatus reconcileUnchanged() {
    return HealthReconciler.reconcile(stored, report, NOW);
  }

  /** The least that any client has to do. */
  @Benchmark
  public boolean onlyCompareLists() {
    return stored.conditions().equals(report.faults());
  }
}
