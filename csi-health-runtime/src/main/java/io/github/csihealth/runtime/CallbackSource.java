package io.github.csihealth.runtime;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Ascii;
import com.google.common.base.Stopwatch;
import com.google.common.base.Throwables;
import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;

/** Calls the user's code on a thread of its own, so that a hung call is only a failed poll. */
final class CallbackSource extends Source {
  /** Calls that ignore the interrupt each keep a thread. */
  private static final int MAX_HUNG_CALLS = 8;

  private static final int MAX_PROBLEM_LENGTH = 300;

  private final VolumeSource callback;
  private final Semaphore calls = new Semaphore(MAX_HUNG_CALLS);

  CallbackSource(VolumeSource callback) {
    this.callback = callback;
  }

  @Override
  Duration longestInterval(Settings settings) {
    return Comparators.max(settings.interval(), settings.timeout());
  }

  @Override
  Poller newPoller(Settings settings, Term term, MetricStore metrics) {
    return () -> {
      Map<String, VolumeHealthReport> reports = Map.of();
      Optional<String> problem = Optional.empty();
      var time = Stopwatch.createStarted();
      try {
        reports = call(List.copyOf(term.controller.volumes()), settings.timeout());
      } catch (TimeoutException e) {
        problem = Optional.ofNullable(e.getMessage());
      } catch (ExecutionException e) {
        problem = Optional.of(describe(requireNonNull(e.getCause())));
      }
      metrics.probed("poll", problem.isEmpty(), time.elapsed());
      term.controller.report(reports, Instant.now());
      return new Poll(reports::containsKey, problem.isEmpty(), problem, settings.interval());
    };
  }

  private Map<String, VolumeHealthReport> call(List<String> handles, Duration timeout)
      throws ExecutionException, TimeoutException, InterruptedException {
    if (!calls.tryAcquire()) {
      throw new TimeoutException(
          MAX_HUNG_CALLS + " earlier calls of the source still hang; give its I/O a timeout");
    }
    var task =
        new FutureTask<Map<String, VolumeHealthReport>>(
            () ->
                ImmutableMap.copyOf(
                    requireNonNull(callback.health(handles), "the source returned null")));
    Threads.daemons("source")
        .newThread(
            () -> {
              task.run();
              calls.release();
            })
        .start();
    try {
      return task.get(timeout.toNanos(), NANOSECONDS);
    } catch (TimeoutException e) {
      throw new TimeoutException("the source did not return within " + timeout.toMillis() + " ms");
    } finally {
      task.cancel(true);
    }
  }

  private static String describe(Throwable error) {
    Throwable root = Throwables.getRootCause(error);
    String text = error.toString();
    if (!text.contains(root.toString())) {
      text += ", caused by " + root;
    }
    return Ascii.truncate(text, MAX_PROBLEM_LENGTH, "...");
  }
}
