package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.ServiceCalls.callAsService;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.RejectedExecutionHandler;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * The driver's check on each kind of executor that a service may have. In {@code new
 * CombinedSource(...)}, the first argument is that check, and the second is the mount checks. The
 * third is a timeout that applies only without a service.
 */
@Timeout(600)
class CombinedSourceExecutorTest {
  /** State that an executor passes to its tasks. It is a report, so that a check can return it. */
  private static final ThreadLocal<VolumeHealthReport> SESSION = new ThreadLocal<>();

  private static final VolumeHealthReport CALLERS_SESSION =
      VolumeHealthReport.of(VolumeHealthCondition.abnormal("the session of the caller"));
  private static final VolumeHealthReport LOST = MountFault.MISSING.report("");
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "Slow", ""));
  private static final Duration NO_TIMEOUT = Duration.ofDays(1);
  private static final Duration SHORT_TIMEOUT = Duration.ofMillis(50);

  /** What a pool does while its first thread is busy. */
  enum Pool {
    GROWS,
    QUEUES,
    REJECTS,
    RUNS_ON_THE_CALLER,
    BLOCKS
  }

  private final CountDownLatch checkHasStarted = new CountDownLatch(1);
  private final CountDownLatch hungChecksMayEnd = new CountDownLatch(1);
  private ExecutorService threads;

  @AfterEach
  void stop() {
    checkHasStarted.countDown(); // Frees the mount checks if a test has failed.
    hungChecksMayEnd.countDown();
    threads.shutdownNow();
    SESSION.remove();
  }

  @ParameterizedTest
  @EnumSource
  void theCheckHasTheSessionOfTheExecutor(Pool pool) throws Exception {
    startPool(pool);
    assertThat(
            callWithSession(
                withMountReport(HEALTHY, request -> Optional.of(SESSION.get())), NO_TIMEOUT))
        .isEqualTo(CALLERS_SESSION);
  }

  @Test
  void aDirectExecutorMayCloseItsSessionAfterEachTask() throws Exception {
    threads = MoreExecutors.newDirectExecutorService();
    Executor closing =
        task -> {
          SESSION.set(CALLERS_SESSION);
          threads.execute(task);
          SESSION.remove();
        };
    var source = withMountReport(HEALTHY, request -> Optional.of(SESSION.get()));
    assertThat(callAsService(closing, source, NO_TIMEOUT)).isEqualTo(CALLERS_SESSION);
  }

  @Test
  void aSecondThreadHasTheSessionAndRunsBesideTheMountChecks() throws Exception {
    startPool(Pool.GROWS);
    var source =
        new CombinedSource(
            request -> {
              checkHasStarted.countDown();
              return Optional.of(SESSION.get());
            },
            request -> {
              Uninterruptibles.awaitUninterruptibly(checkHasStarted);
              return LOST;
            },
            NO_TIMEOUT);
    assertThat(callWithSession(source, NO_TIMEOUT)).isEqualTo(LOST.plus(CALLERS_SESSION));
  }

  @ParameterizedTest
  @EnumSource
  void theCheckAlsoRunsBesideALostMount(Pool pool) throws Exception {
    startPool(pool);
    assertThat(callWithSession(withMountReport(LOST, request -> Optional.of(SLOW)), NO_TIMEOUT))
        .isEqualTo(LOST.plus(SLOW));
  }

  @ParameterizedTest
  @EnumSource
  void aLostMountIsReportedWhileTheCheckHangs(Pool pool) throws Exception {
    startPool(pool);
    var source =
        withMountReport(
            LOST,
            request -> {
              Uninterruptibles.awaitUninterruptibly(hungChecksMayEnd);
              return Optional.of(HEALTHY);
            });
    assertThat(callWithSession(source, SHORT_TIMEOUT).faults()).isEqualTo(LOST.faults());
  }

  @Test
  void retriesOfAHungCheckDoNotUseUpAFixedPool() throws Exception {
    int poolSize = 4;
    threads = Executors.newFixedThreadPool(poolSize);
    var ranOnPool = new CopyOnWriteArrayList<Boolean>();
    var hungChecks = new Semaphore(0);
    var timers = new LinkedBlockingQueue<CompletableFuture<?>>();
    // Retries run here, outside the pool. The test fires the timers of all runs of the check.
    var retryThreads =
        new SourceThreads(task -> new Thread(task).start(), (timer, delay) -> timers.add(timer));
    var source =
        new CombinedSource(
            request -> {
              ranOnPool.add(SESSION.get() != null); // Only the pool's threads have a session.
              hungChecks.release();
              Uninterruptibles.awaitUninterruptibly(hungChecksMayEnd);
              return Optional.of(HEALTHY);
            },
            request -> LOST,
            NO_TIMEOUT,
            retryThreads);
    while (ranOnPool.size() < poolSize) {
      assertThat(callWithSession(source, SHORT_TIMEOUT).faults()).isEqualTo(LOST.faults());
      hungChecks.acquire();
      timers.take().completeExceptionally(new TimeoutException()); // The check times out.
      timers.take().completeExceptionally(new TimeoutException()); // Its backoff ends.
    }
    var retriesRanOnPool = ranOnPool.stream().skip(1); // The first run is no retry.
    assertThat(retriesRanOnPool).containsOnly(false);
  }

  @Test
  void mountChecksThatThrowDoNotBlockTheNextRequest() throws Exception {
    startPool(Pool.QUEUES);
    // While this is empty, the mount checks throw "No value present".
    var mount = new AtomicReference<Optional<VolumeHealthReport>>(Optional.empty());
    var source =
        new CombinedSource(
            request -> Optional.of(SLOW), request -> mount.get().orElseThrow(), NO_TIMEOUT);
    assertThatThrownBy(() -> callWithSession(source, NO_TIMEOUT)).hasMessageContaining("No value");

    mount.set(Optional.of(HEALTHY));
    assertThat(callWithSession(source, NO_TIMEOUT)).isEqualTo(SLOW);
  }

  private static CombinedSource withMountReport(
      VolumeHealthReport mountReport, HealthSource<Optional<VolumeHealthReport>> driverCheck) {
    return new CombinedSource(driverCheck, request -> mountReport, NO_TIMEOUT);
  }

  /** Calls a source as the service does, on an executor that passes the caller's session on. */
  private VolumeHealthReport callWithSession(CombinedSource source, Duration serviceTimeout)
      throws Exception {
    Executor managed =
        task -> {
          VolumeHealthReport session = SESSION.get();
          threads.execute(() -> {
            SESSION.set(session);
            task.run();
          });
        };
    SESSION.set(CALLERS_SESSION);
    return callAsService(managed, source, serviceTimeout);
  }

  private void startPool(Pool pool) {
    threads =
        switch (pool) {
          case GROWS -> Executors.newCachedThreadPool();
          case QUEUES -> Executors.newSingleThreadExecutor();
          case REJECTS -> oneThread(new ThreadPoolExecutor.AbortPolicy());
          case RUNS_ON_THE_CALLER -> oneThread(new ThreadPoolExecutor.CallerRunsPolicy());
          case BLOCKS -> oneThread(CombinedSourceExecutorTest::waitForTheThread);
        };
  }

  private static ExecutorService oneThread(RejectedExecutionHandler whenBusy) {
    return new ThreadPoolExecutor(1, 1, 0, SECONDS, new SynchronousQueue<>(), whenBusy);
  }

  private static void waitForTheThread(Runnable task, ThreadPoolExecutor pool) {
    try {
      pool.getQueue().put(task);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RejectedExecutionException(e);
    }
  }
}
