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

  private static final double NANOS_PER_SECOND = 1e9;

  /** The counts of one method for {@link Metric#PROBES}. */
  private record CallCounts(LongAdder successes, LongAdder errors) {}

  private final String driver;
  private final Supervisor supervisor;
  private final LongAdder polls = new LongAdder();
  private final Map<String, CallCounts> callCountsByMethod = new ConcurrentHashMap<>();
  private final List<Consumer<Sample>> observers = new CopyOnWriteArrayList<>();
  private final List<Runnable> seriesListeners = new CopyOnWriteArrayList<>();

  private volatile int omittedVolumes;
  private volatile int uncheckedVolumes;

  public MetricStore(String driver, Supervisor supervisor) {
    this.driver = driver;
    this.supervisor = supervisor;
  }

  /** Registers an observer for each observation of a histogram. */
  public void onObservation(Consumer<Sample> observer) {
    observers.add(observer);
  }

  /** Registers a listener that runs when series may have been added or removed. */
  public void onSeriesChange(Runnable listener) {
    seriesListeners.add(listener);
  }

  void notifySeriesListeners() {
    seriesListeners.forEach(this::runSafely);
  }

  void countPoll() {
    polls.increment();
  }

  void setOmittedVolumes(int count) {
    omittedVolumes = count;
  }

  void setUncheckedVolumes(int count) {
    uncheckedVolumes = count;
  }

  /** Records a call that reports health. */
  void recordHealthCall(String method, boolean isSuccess, Duration time) {
    CallCounts counts =
        callCountsByMethod.computeIfAbsent(
            method, key -> new CallCounts(new LongAdder(), new LongAdder()));
    LongAdder counter = isSuccess ? counts.successes : counts.errors;
    counter.increment();
    notifyObservers(
        sample(Metric.PROBE_DURATION, time.toNanos() / NANOS_PER_SECOND, driver, method));
  }

  /** Records any gRPC call. */
  void recordGrpcCall(String fullMethod, String statusCode, Duration time) {
    notifyObservers(
        sample(
            Metric.OPERATIONS, time.toNanos() / NANOS_PER_SECOND, driver, fullMethod, statusCode));
  }

  private void notifyObservers(Sample sample) {
    observers.forEach(observer -> runSafely(() -> observer.accept(sample)));
  }

  private void runSafely(Runnable listener) {
    supervisor.callLoggingFailure("an observer of the metrics", listener);
  }

  /** Returns the current value of each gauge and counter. */
  public List<Sample> samples(ControllerSnapshot snapshot, boolean isLeader) {
    var samples = new ArrayList<Sample>();
    Collections.addAll(
        samples,
        sample(Metric.BUILD_INFO, 1, VERSION),
        sample(Metric.LEADER, isLeader ? 1 : 0, driver),
        sample(Metric.PENDING_WRITES, (double) snapshot.pendingWrites(), driver),
        sample(Metric.UNWRITTEN_CLAIMS, (double) snapshot.failingWrites(), driver),
        sample(Metric.PENDING_EVENTS, (double) snapshot.pendingEvents(), driver),
        sample(Metric.OMITTED_VOLUMES, isLeader ? omittedVolumes : 0, driver),
        sample(Metric.UNCHECKED_VOLUMES, isLeader ? uncheckedVolumes : 0, driver),
        sample(Metric.WRITES, (double) snapshot.writesTotal(), driver),
        sample(Metric.EVENTS, (double) snapshot.eventsTotal(), driver),
        sample(Metric.CONFLICTS, (double) snapshot.conflictsTotal(), driver),
        sample(Metric.DROPPED_WRITES, (double) snapshot.droppedWritesTotal()),
        sample(Metric.UNKNOWN_CONDITIONS, (double) snapshot.unknownReportsTotal()));
    // This series appears only after the first successful poll. Until then, the alerting rules keep
    // the health that an earlier monitor has reported.
    if (polls.sum() > 0) {
      samples.add(sample(Metric.POLLS, polls.doubleValue(), driver));
    }
    // Export both results from the first call on, because Prometheus's rate() misses the first
    // increment of a new series.
    callCountsByMethod.forEach((method, counts) -> {
      samples.add(sample(Metric.PROBES, counts.successes.doubleValue(), driver, method, "success"));
      samples.add(sample(Metric.PROBES, counts.errors.doubleValue(), driver, method, "error"));
    });
    for (var claim : snapshot.unhealthyClaims().entrySet()) {
      List<String> claimLabels = namespaceAndName(claim.getKey());
      var statuses = new LinkedHashSet<String>();
      claim.getValue().conditions().forEach(condition -> statuses.add(condition.status().value()));
      for (String status : statuses) {
        samples.add(
            sample(Metric.HEALTH_STATUS, 1, claimLabels.get(0), claimLabels.get(1), status));
      }
    }
    for (String claimKey : snapshot.missingClaims()) {
      samples.add(new Sample(Metric.VOLUME_MISSING, namespaceAndName(claimKey), 1));
    }
    return Collections.unmodifiableList(samples);
  }

  private static Sample sample(Metric metric, double value, String... labelValues) {
    return new Sample(metric, List.of(labelValues), value);
  }

  /** Splits the key of a PVC, which is {@code namespace/name}. */
  private static List<String> namespaceAndName(String claimKey) {
    return Splitter.on('/').splitToList(claimKey);
  }
}
