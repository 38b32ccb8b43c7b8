package io.github.csihealth.runtime.internal.monitor;

import com.google.common.base.Splitter;
import io.github.csihealth.reconcile.ControllerSnapshot;
import io.github.csihealth.runtime.Metric;
import io.github.csihealth.runtime.Metric.Sample;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/** Counts the polls and calls of a monitor, and turns its state into samples. Thread-safe. */
public final class MetricStore {
  private static final String VERSION =
      Objects.requireNonNullElse(
          MetricStore.class.getPackage().getImplementationVersion(), "(not packaged)");

  private record Probes(LongAdder successes, LongAdder errors) {}

  private final String driver;
  private final Supervisor supervisor;
  private final LongAdder polls = new LongAdder();
  private final Map<String, Probes> probesByMethod = new ConcurrentHashMap<>();
  private final List<Consumer<Sample>> observers = new CopyOnWriteArrayList<>();
  private final List<Runnable> seriesListeners = new CopyOnWriteArrayList<>();

  private volatile int omittedVolumes;
  private volatile int uncheckedVolumes;

  public MetricStore(String driver, Supervisor supervisor) {
    this.driver = driver;
    this.supervisor = supervisor;
  }

  public void onObservation(Consumer<Sample> observer) {
    observers.add(observer);
  }

  /** The listener runs when series may have come or gone. */
  public void onSeriesChange(Runnable listener) {
    seriesListeners.add(listener);
  }

  void seriesChanged() {
    seriesListeners.forEach(this::runSafely);
  }

  void polled() {
    polls.increment();
  }

  void setOmittedVolumes(int count) {
    omittedVolumes = count;
  }

  void setUncheckedVolumes(int count) {
    uncheckedVolumes = count;
  }

  /** Records a call that reports health. */
  void probed(String method, boolean isSuccess, Duration time) {
    Probes probes =
        probesByMethod.computeIfAbsent(method, key -> new Probes(new LongAdder(), new LongAdder()));
    (isSuccess ? probes.successes : probes.errors).increment();
    observe(sample(Metric.PROBE_DURATION, time.toNanos() / 1e9, driver, method));
  }

  /** Records any gRPC call. */
  void called(String fullMethod, String statusCode, Duration time) {
    observe(sample(Metric.OPERATIONS, time.toNanos() / 1e9, driver, fullMethod, statusCode));
  }

  private void observe(Sample sample) {
    observers.forEach(observer -> runSafely(() -> observer.accept(sample)));
  }

  private void runSafely(Runnable listener) {
    supervisor.callLoggingFailure("an observer of the metrics", listener);
  }

  public List<Sample> samples(ControllerSnapshot now, boolean isLeader) {
    var samples = new ArrayList<Sample>();
    Collections.addAll(
        samples,
        sample(Metric.BUILD_INFO, 1, VERSION),
        sample(Metric.LEADER, isLeader ? 1 : 0, driver),
        sample(Metric.PENDING_WRITES, (double) now.pendingWrites(), driver),
        sample(Metric.UNWRITTEN_CLAIMS, (double) now.failingWrites(), driver),
        sample(Metric.PENDING_EVENTS, (double) now.pendingEvents(), driver),
        sample(Metric.OMITTED_VOLUMES, isLeader ? omittedVolumes : 0, driver),
        sample(Metric.UNCHECKED_VOLUMES, isLeader ? uncheckedVolumes : 0, driver),
        sample(Metric.WRITES, (double) now.writesTotal(), driver),
        sample(Metric.EVENTS, (double) now.eventsTotal(), driver),
        sample(Metric.CONFLICTS, (double) now.conflictsTotal(), driver),
        sample(Metric.DROPPED_WRITES, (double) now.droppedWritesTotal()),
        sample(Metric.UNKNOWN_CONDITIONS, (double) now.unknownReportsTotal()));
    if (polls.sum() > 0) { // Until it appears, the alerts keep what an earlier monitor has found.
      samples.add(sample(Metric.POLLS, polls.doubleValue(), driver));
    }
    // Both series exist from the first call on, since no rate shows how a series begins.
    probesByMethod.forEach(
        (method, probes) -> {
          samples.add(
              sample(Metric.PROBES, probes.successes.doubleValue(), driver, method, "success"));
          samples.add(sample(Metric.PROBES, probes.errors.doubleValue(), driver, method, "error"));
        });
    for (var claim : now.unhealthyClaims().entrySet()) {
      var statuses = new LinkedHashSet<String>();
      claim.getValue().conditions().forEach(condition -> statuses.add(condition.status().value()));
      for (String status : statuses) {
        samples.add(ofClaim(Metric.HEALTH_STATUS, claim.getKey() + "/" + status));
      }
    }
    now.missingClaims().forEach(claim -> samples.add(ofClaim(Metric.VOLUME_MISSING, claim)));
    return Collections.unmodifiableList(samples);
  }

  private static Sample sample(Metric metric, double value, String... labelValues) {
    return new Sample(metric, List.of(labelValues), value);
  }

  /** A sample with the value 1, whose label values are separated by slashes. */
  private static Sample ofClaim(Metric metric, String labelValues) {
    return new Sample(metric, Splitter.on('/').splitToList(labelValues), 1);
  }
}
