package io.github.csihealth.runtime.internal.monitor;

import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.runtime.MonitorException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs each {@link Term} of a monitor with a new controller, and tracks the current term. A term
 * runs on the thread that calls {@link #runTerm}. Any thread may call the other methods.
 */
final class TermRunner {
  private final Settings settings;
  private final ClaimHealthController.Builder controllerOptions;
  private final MetricStore metrics;

  /** Null unless this replica leads. */
  private final AtomicReference<@Nullable Term> current = new AtomicReference<>();

  TermRunner(
      Settings settings, ClaimHealthController.Builder controllerOptions, MetricStore metrics) {
    this.settings = settings;
    this.controllerOptions = controllerOptions;
    this.metrics = metrics;
  }

  /**
   * Runs one term, until the thread is interrupted or the term fails.
   *
   * @param mayWrite checked before each request of the term's controller
   */
  void runTerm(BooleanSupplier mayWrite) throws MonitorException, InterruptedException {
    ClaimHealthController controller = controllerOptions.build();
    try (var term = new Term(settings, controller, metrics, mayWrite)) {
      current.set(term);
      try {
        term.run();
      } finally {
        // If this term stalled and was abandoned, a later term may be the current one by now.
        current.compareAndSet(term, null);
        metrics.notifySeriesListeners();
      }
    } finally {
      controllerOptions.after(controller); // The next term continues the Events of this one.
    }
  }

  /** Returns the current term, or empty if this replica does not lead. */
  Optional<Term> current() {
    return Optional.ofNullable(current.get());
  }

  /** Stops and forgets the current term, if its own thread has not ended it. */
  void abandonCurrent() {
    Term term = current.getAndSet(null);
    if (term != null) {
      term.stop();
    }
  }
}
