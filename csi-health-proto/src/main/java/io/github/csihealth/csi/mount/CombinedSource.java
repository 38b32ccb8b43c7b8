package io.github.csihealth.csi.mount;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Throwables;
import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.csi.internal.calls.SharedCalls;
import io.github.csihealth.csi.internal.calls.SharedCalls.TimeLimit;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.csi.internal.calls.TaskOffer;
import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * The source of {@link MountHealth#and}. The driver's check has a thread of its own, so that this
 * source ends even if that check ignores its interrupt, and the next request checks the mount
 * again. Within a service, that thread is from the service's executor, on whose thread-local state
 * the check may rely.
 */
final class CombinedSource implements HealthSource<Optional<VolumeHealthReport>> {

  /** Runs the driver's check if there is no service, if its executor cannot, or as a retry. */
  private static final Executor THREADS =
      Executors.newCachedThreadPool(
          new ThreadFactoryBuilder().setDaemon(true).setNameFormat("driver-health-%d").build());

  /** The timeout of the driver's check outside a service: how long the kubelet waits for an RPC. */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(2);

  /** How long the executor may take to start the check, before the calling thread runs it. */
  private static final Duration BRIEF_WAIT = Duration.ofMillis(20);

  /** How long the executor may take to start the check, before the check has to do without it. */
  private static final Duration LONG_WAIT = Duration.ofMillis(200);

  private final SharedCalls<HealthRequest, Optional<VolumeHealthReport>> driverChecks;
  private final Function<HealthRequest, VolumeHealthReport> mountChecks;
  private final Duration mountTimeout;

  CombinedSource(
      HealthSource<Optional<VolumeHealthReport>> own,
      Function<HealthRequest, VolumeHealthReport> mountChecks,
      Duration mountTimeout) {
    this(own, mountChecks, mountTimeout, new SourceThreads(THREADS));
  }

  CombinedSource(
      HealthSource<Optional<VolumeHealthReport>> own,
      Function<HealthRequest, VolumeHealthReport> mountChecks,
      Duration mountTimeout,
      SourceThreads ownThreads) {
    this.driverChecks =
        new SharedCalls<>(
            request -> {
              Optional<VolumeHealthReport> report = requireNonNull(own.get(request));
              return () -> report;
            },
            request -> new SourceThreads.Subject("and", request.volumeId()),
            ownThreads);
    this.mountChecks = mountChecks;
    this.mountTimeout = mountTimeout;
  }

  @Override
  public Optional<VolumeHealthReport> get(HealthRequest request) throws Exception {
    Optional<TimeLimit> limit = SharedCalls.currentLimit();
    Duration timeout = limit.map(TimeLimit::timeout).orElse(DEFAULT_TIMEOUT);
    Optional<Executor> ofService = SharedCalls.currentExecutor();
    var offer = new TaskOffer(ofService.orElse(THREADS));
    Future<Optional<VolumeHealthReport>> ofDriver =
        driverChecks.get(request, timeout, ofService.isPresent() ? offer : THREADS);
    try {
      VolumeHealthReport ofMounts = mountChecks.apply(request);
      if (ofMounts.conditions().isEmpty()) {
        // This thread is the executor's too, and has nothing to report without the check.
        offer.withdrawAfter(BRIEF_WAIT).ifPresent(offer::runOnCaller);
        return resultOf(ofDriver).map(report -> combine(report, ofMounts));
      }
      // This thread must stay free to report the fault, in case the check hangs.
      Duration timeToStart = Comparators.min(LONG_WAIT, timeLeft(limit).dividedBy(2));
      offer.withdrawAfter(timeToStart).ifPresent(THREADS::execute);
      return Optional.of(combine(reportWithin(timeLeft(limit), ofDriver), ofMounts));
    } catch (InterruptedException e) {
      driverChecks.timeOut(request);
      throw e;
    } finally {
      // Later requests share the call, so it must run even if the mount checks have thrown.
      offer.withdraw().ifPresent(THREADS::execute);
    }
  }

  /** How long a fault of the mount may wait for the driver's check. */
  private Duration timeLeft(Optional<TimeLimit> limit) {
    return limit.map(CombinedSource::untilShortlyBefore).orElse(mountTimeout);
  }

  /** Leaves a tenth of the timeout for responding. */
  private static Duration untilShortlyBefore(TimeLimit limit) {
    return limit.remaining().minus(limit.timeout().dividedBy(10));
  }

  private static VolumeHealthReport combine(VolumeHealthReport one, VolumeHealthReport other) {
    return VolumeHealthReport.combine(List.of(one, other));
  }

  /** Waits for the driver's check, and throws what that has thrown. */
  private static Optional<VolumeHealthReport> resultOf(Future<Optional<VolumeHealthReport>> check)
      throws Exception {
    try {
      return check.get();
    } catch (ExecutionException e) {
      Throwable thrown = requireNonNull(e.getCause());
      Throwables.throwIfInstanceOf(thrown, Exception.class);
      Throwables.throwIfUnchecked(thrown);
      throw e;
    }
  }

  /** Returns the report of the driver's check, or a failed check if it has none in this time. */
  private static VolumeHealthReport reportWithin(
      Duration wait, Future<Optional<VolumeHealthReport>> check) throws InterruptedException {
    try {
      return check
          .get(NANOSECONDS.convert(wait), NANOSECONDS)
          .orElseGet(() -> failed("does not find the volume"));
    } catch (TimeoutException e) {
      return failed("timed out");
    } catch (ExecutionException e) {
      // The exception's message is left out, because it may hold a secret.
      return failed("threw " + Causes.rootOf(e).getClass().getName());
    }
  }

  private static VolumeHealthReport failed(String how) {
    return MountFault.CHECK_FAILED.report("the driver's own check " + how);
  }
}
