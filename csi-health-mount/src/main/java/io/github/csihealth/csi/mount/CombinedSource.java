package io.github.csihealth.csi.mount;

import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.annotations.VisibleForTesting;
import com.google.common.base.Throwables;
import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.csi.internal.calls.CurrentCall;
import io.github.csihealth.csi.internal.calls.SharedCalls;
import io.github.csihealth.csi.internal.calls.SharedCalls.Completion;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.csi.internal.calls.TaskOffer;
import io.github.csihealth.csi.internal.causes.Causes;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;

/**
 * The source that {@link MountHealth#and} returns: it combines the mount checks with the driver's
 * own check.
 *
 * <p>The mount checks run on the calling thread. The driver's check gets another thread, so that
 * this source returns even if that check ignores its interrupt, and the next request checks the
 * mount again. Within a {@code HealthService}, the other thread comes from the service's executor,
 * because the check may rely on thread-local state that this executor sets up, such as the MDC.
 *
 * <p>Concurrent requests for a volume share one run of the driver's check, through {@link
 * SharedCalls}. A <i>retry</i> is a new run that starts while an earlier one still hangs.
 */
final class CombinedSource implements HealthSource<Optional<VolumeHealthReport>> {

  /**
   * Runs the driver's check outside a service, when the service's executor has no free thread, and
   * for retries.
   */
  private static final Executor FALLBACK_EXECUTOR =
      Executors.newCachedThreadPool(
          new ThreadFactoryBuilder().setDaemon(true).setNameFormat("driver-health-%d").build());

  /** The timeout of the driver's check outside a service: how long the kubelet waits for an RPC. */
  private static final Duration DEFAULT_TIMEOUT = Duration.ofMinutes(2);

  /**
   * How long the service's executor may take to start the driver's check if the mount has no fault.
   * After that, the calling thread runs the check.
   */
  private static final Duration START_WAIT_WITHOUT_FAULT = Duration.ofMillis(20);

  /**
   * How long the service's executor may take to start the driver's check if the mount has a fault.
   * After that, the fallback executor runs the check.
   */
  private static final Duration START_WAIT_WITH_FAULT = Duration.ofMillis(200);

  private static final String RETURNED_NULL =
      "the source passed to MountHealth.and returned null; return Optional.empty() for a volume that the driver does not know";

  private final SharedCalls<HealthRequest, Optional<VolumeHealthReport>> driverChecks;
  private final Function<HealthRequest, VolumeHealthReport> mountChecks;
  private final Duration mountTimeout;

  CombinedSource(
      HealthSource<Optional<VolumeHealthReport>> driverSource,
      Function<HealthRequest, VolumeHealthReport> mountChecks,
      Duration mountTimeout) {
    this(driverSource, mountChecks, mountTimeout, new SourceThreads(FALLBACK_EXECUTOR));
  }

  CombinedSource(
      HealthSource<Optional<VolumeHealthReport>> driverSource,
      Function<HealthRequest, VolumeHealthReport> mountChecks,
      Duration mountTimeout,
      SourceThreads driverThreads) {
    this.driverChecks =
        new SharedCalls<>(
            request -> Completion.of(requireNonNull(driverSource.get(request), RETURNED_NULL)),
            request ->
                new SourceThreads.Subject(/* source= */ "MountHealth.and", request.volumeId()),
            driverThreads);
    this.mountChecks = mountChecks;
    this.mountTimeout = mountTimeout;
  }

  @Override
  public Optional<VolumeHealthReport> get(HealthRequest request) throws Exception {
    Optional<CurrentCall> serviceCall = CurrentCall.get();
    if (serviceCall.isPresent()) {
      return checkWithinService(request, serviceCall.get());
    }
    return checkOutsideService(request);
  }

  /** Runs the driver's check on the fallback executor, which always has a thread for it. */
  private Optional<VolumeHealthReport> checkOutsideService(HealthRequest request) throws Exception {
    Future<Optional<VolumeHealthReport>> driverCheck =
        driverChecks.call(request, DEFAULT_TIMEOUT, FALLBACK_EXECUTOR);
    return checkMountAndCombine(
        request, () -> resultOf(driverCheck), () -> reportWithin(mountTimeout, driverCheck));
  }

  /**
   * Offers the driver's check to the service's executor. That executor may be full, so the offer is
   * withdrawn if no thread accepts it in time. If this request joins a running check or starts a
   * retry, nothing is offered, and withdrawing does nothing.
   */
  private Optional<VolumeHealthReport> checkWithinService(
      HealthRequest request, CurrentCall serviceCall) throws Exception {
    var offer = new TaskOffer(serviceCall.executor());
    Future<Optional<VolumeHealthReport>> driverCheck =
        driverChecks.call(request, serviceCall.timeout(), offer);
    try {
      return checkMountAndCombine(
          request,
          () -> awaitDriverCheck(driverCheck, offer),
          () -> awaitDriverCheckWhileTimeIsLeft(driverCheck, offer, serviceCall));
    } finally {
      // If the mount checks have thrown, the driver's check may still be on offer. Later requests
      // join that check, so it must not be left without a thread.
      offer.withdraw().ifPresent(FALLBACK_EXECUTOR::execute);
    }
  }

  /**
   * Runs the mount checks, waits for the driver's check, and combines their reports.
   *
   * @param awaitWithoutFault waits for the driver's check if the mount has no fault
   * @param awaitWithFault waits for the driver's check, for a limited time, if the mount has a
   *     fault
   */
  private Optional<VolumeHealthReport> checkMountAndCombine(
      HealthRequest request,
      Callable<Optional<VolumeHealthReport>> awaitWithoutFault,
      Callable<VolumeHealthReport> awaitWithFault)
      throws Exception {
    try {
      VolumeHealthReport mountReport = mountChecks.apply(request);
      if (mountReport.faults().isEmpty()) {
        return awaitWithoutFault.call().map(driverReport -> combine(driverReport, mountReport));
      }
      return Optional.of(combine(awaitWithFault.call(), mountReport));
    } catch (InterruptedException e) {
      // A service interrupts this thread when its call times out. Pass that timeout on, so that the
      // driver's check is interrupted too.
      driverChecks.timeOut(request);
      throw e;
    }
  }

  /**
   * Waits for the driver's check of a mount without faults. If the executor has no free thread,
   * this thread runs the check itself. It is a thread of the same executor, and can report nothing
   * until the check has ended.
   */
  private static Optional<VolumeHealthReport> awaitDriverCheck(
      Future<Optional<VolumeHealthReport>> driverCheck, TaskOffer offer) throws Exception {
    offer.withdrawAfter(START_WAIT_WITHOUT_FAULT).ifPresent(offer::runWithExecutorState);
    return resultOf(driverCheck);
  }

  /**
   * Waits for the driver's check of a mount with a fault. This thread never runs the check, because
   * it must stay free to report the fault if the check hangs.
   */
  private static VolumeHealthReport awaitDriverCheckWhileTimeIsLeft(
      Future<Optional<VolumeHealthReport>> driverCheck, TaskOffer offer, CurrentCall serviceCall)
      throws InterruptedException {
    // At least half of the time that is left goes to the check itself.
    Duration timeToStart =
        Comparators.min(START_WAIT_WITH_FAULT, timeLeft(serviceCall).dividedBy(2));
    offer.withdrawAfter(timeToStart).ifPresent(FALLBACK_EXECUTOR::execute);
    return reportWithin(timeLeft(serviceCall), driverCheck);
  }

  /**
   * Returns how long the report of a mount's fault may wait for the driver's check. A tenth of the
   * service's timeout is reserved for responding.
   */
  @VisibleForTesting
  static Duration timeLeft(CurrentCall call) {
    return call.remaining().minus(call.timeout().dividedBy(10));
  }

  private static VolumeHealthReport combine(VolumeHealthReport one, VolumeHealthReport other) {
    return VolumeHealthReport.combine(List.of(one, other));
  }

  /** Waits for the driver's check, and rethrows its exception if it fails. */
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
          .orElseGet(() -> failedCheck("does not find the volume"));
    } catch (TimeoutException e) {
      return failedCheck("timed out");
    } catch (ExecutionException e) {
      // The exception's message is left out, because it may hold a secret.
      return failedCheck("threw " + Causes.rootOf(e).getClass().getName());
    }
  }

  private static VolumeHealthReport failedCheck(String how) {
    return MountFault.CHECK_FAILED.report("the driver's own check " + how);
  }
}
