package io.github.csihealth.benchmarks;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import com.google.common.collect.Lists;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.reconcile.RecoveryTracker;
import java.time.Instant;
import java.util.List;
import java.util.Map;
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

/**
 * The calls of a controller that polls and patches by itself. Each operation covers all volumes.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
public class ControllerCallsBenchmark {

  private static final Instant NOW = Instant.parse("2026-12-01T12:00:00Z");
  private static final int PAGE_SIZE = 100;
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", "1 of 3 paths is down"));

  @Param({"3000", "30000"})
  public int volumes;

  private final RecoveryTracker tracker = RecoveryTracker.of();
  private List<String> handles;
  private List<Claim> claims;

  @Setup
  public void create() {
    handles = IntStream.range(0, volumes).mapToObj(i -> "vol-" + i).toList();
    var stored = new VolumeHealthStatus(SLOW.faults(), NOW);
    claims =
        handles.stream()
            .map(name ->
                new Claim("shop", name, name, "1", name, /* isBound= */ true, stored, List.of()))
            .toList();
  }

  @Benchmark
  public long patchForUnchanged() {
    return countPatches(SLOW);
  }

  @Benchmark
  public long patchForRecovered() {
    return countPatches(VolumeHealthReport.HEALTHY);
  }

  private long countPatches(VolumeHealthReport report) {
    return claims.stream()
        .filter(claim ->
            HealthReconciler.patchFor(claim, report, NOW, KubernetesVersion.V1_37).isPresent())
        .count();
  }

  @Benchmark
  public long hasAtLeast() {
    return claims.stream().filter(claim -> claim.health().hasAtLeast(INACCESSIBLE)).count();
  }

  @Benchmark
  public Map<String, VolumeHealthReport> listWithFewFaults() {
    RecoveryTracker.Poll poll = list(handles.subList(0, volumes / 20));
    poll.pageEnded("");
    return poll.finish();
  }

  @Benchmark
  public Map<String, VolumeHealthReport> listWithOnlyFaults() {
    RecoveryTracker.Poll poll = list(handles);
    poll.pageEnded("");
    return poll.finish();
  }

  @Benchmark
  public Map<String, VolumeHealthReport> failedListAndACallForEachVolume() {
    RecoveryTracker.Poll poll = list(handles.subList(0, volumes / 20));
    poll.listFailed();
    handles.forEach(handle -> poll.callSucceeded(handle, SLOW));
    return poll.finish();
  }

  /** Starts a poll, and records all pages but the last, which is empty. */
  private RecoveryTracker.Poll list(List<String> unhealthy) {
    RecoveryTracker.Poll poll = tracker.startPoll(handles);
    for (List<String> page : Lists.partition(unhealthy, PAGE_SIZE)) {
      page.forEach(handle -> poll.listed(handle, SLOW));
      poll.pageEnded("more");
    }
    return poll;
  }
}
