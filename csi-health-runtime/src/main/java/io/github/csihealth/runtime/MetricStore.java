package io.github.csihealth.runtime;

import com.google.common.base.Splitter;
import io.github.csihealth.reconcile.ControllerSnapshot;
import io.github.csihealth.runtime.Metric.Sample;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;

/** Counts the polls and calls of a monitor, and turns its state into samples. Thread-safe. */
final class MetricStore {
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

  MetricStore(String driver, Supervisor supervisor) {
    this.driver = driver;
    this.supervisor = supervisor;
  }

  void onObservation(Consumer<Sample> observer) {
    observers.add(observer);
  }

  /** The listener runs when series may have come or gone. */
  void onSeriesChange(Runnable listener) {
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

  /** Records a call that reports health. */
  void probed(String method, boolean isSuccess, Duration time) {
    Probes probes =
        probesByMethod.computeIfAbsent(method, key -> new Probes(new LongAdder(), new LongAdder()));
    (isSuccess ? probes.successes : probes.errors).increment();
    observe(Metric.PROBE_DURATION.sample(time.toNanos() / 1e9, driver, method));
  }

  /** Records any gRPC call. */
  void called(String fullMethod, String statusCode, Duration time) {
    observe(Metric.OPERATIONS.sample(time.toNanos() / 1e9, driver, fullMethod, statusCode));
  }

  private void observe(Sample sample) {
    observers.forEach(observer -> runSafely(() -> observer.accept(sample)));
  }

  private void runSafely(Runnable listener) {
    supervisor.call("an observer of the metrics", listener);
  }

  List<Sample> samples(ControllerSnapshot now, boolean isLeader) {
    var samples = new ArrayList<Sample>();
    Collections.addAll(
        samples,
        Metric.BUILD_INFO.sample(1, VERSION),
        Metric.LEADER.sample(isLeader ? 1 : 0, driver),
        Metric.PENDING_WRITES.sample((double) now.pendingWrites(), driver),
        Metric.UNWRITTEN_CLAIMS.sample((double) now.failingWrites(), driver),
        Metric.PENDING_EVENTS.sample((double) now.pendingEvents(), driver),
        Metric.OMITTED_VOLUMES.sample(isLeader ? omittedVolumes : 0, driver),
        Metric.WRITES.sample((double) now.writesTotal(), driver),
        Metric.EVENTS.sample((double) now.eventsTotal(), driver),
        Metric.CONFLICTS.sample((double) now.conflictsTotal(), driver),
        Metric.DROPPED_WRITES.sample((double) now.droppedWritesTotal()),
        Metric.UNKNOWN_CONDITIONS.sample((double) now.unknownReportsTotal()));
    if (polls.sum() > 0) { // Until it appears, the alerts keep what an earlier monitor has found.
      samples.add(Metric.POLLS.sample(polls.doubleValue(), driver));
    }
    // Both series exist from the first call on, since no rate shows how a series begins.
    probesByMethod.forEach(
        (method, probes) -> {
          samples.add(
              Metric.PROBES.sample(probes.successes.doubleValue(), driver, method, "success"));
          samples.add(Metric.PROBES.sample(probes.errors.doubleValue(), driver, method, "error"));
        });
    now.unhealthyClaims()
        .forEach(
            (claim, health) ->
                health.conditions().stream()
                    .map(condition -> condition.status().value())
                    .distinct()
                    .forEach(
                        status -> samples.add(one(Metric.HEALTH_STATUS, claim + "/" + status))));
    now.missingClaims().forEach(claim -> samples.add(one(Metric.VOLUME_MISSING, claim)));
    return Collections.unmodifiableList(samples);
  }

  private static Sample one(Metric metric, String labelValues) {
    return new Sample(metric, Splitter.on('/').splitToList(labelValues), 1);
  }
}
