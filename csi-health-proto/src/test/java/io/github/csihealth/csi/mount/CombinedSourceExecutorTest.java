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

/** The driver's check on each kind of executor that a service may have. */
@Timeout(600)
class CombinedSourceExecutorTest {
  /** State that an executor passes to its tasks. It is a report, so that a check can return it. */
  private static final ThreadLocal<VolumeHealthReport> SESSION = new ThreadLocal<>();

  private static final VolumeHealthReport CALLERS_SESSION =
      VolumeHealthReport.of(VolumeHealthCondition.abnormal("the session of the caller"));
  private static final VolumeHealthReport LOST = MountFault.MISSING.report("");
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "Slow", ""));
  private static final Duration NEVER = Duration.ofDays(1);

  /** What a pool does while its first thread is busy. */
  enum Pool {
    GROWS,
    QUEUES,
    REJECTS,
    RUNS_ON_THE_CALLER,
    BLOCKS
  }

  private final CountDownLatch latch = new CountDownLatch(1);
  private ExecutorService threads;

  @AfterEach
  void stop() {
    latch.countDown();
    threads.shutdownNow();
    SESSION.remove();
  }

  @ParameterizedTest
  @EnumSource
  void theCheckHasTheSessionOfTheExecutor(Pool pool) throws Exception {
    startPool(pool);
    assertThat(callWithSession(combine(HEALTHY, request -> Optional.of(SESSION.get())), NEVER))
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
    var source = combine(HEALTHY, request -> Optional.of(SESSION.get()));
    assertThat(callAsService(closing, source, NEVER)).isEqualTo(CALLERS_SESSION);
  }

  @Test
  void aSecondThreadHasTheSessionAndRunsBesideTheMountChecks() throws Exception {
    startPool(Pool.GROWS);
    var source =
        new CombinedSource(
            request -> {
              latch.countDown();
              return Optional.of(SESSION.get());
            },
            request -> {
              Uninterruptibles.awaitUninterruptibly(latch);
              return LOST;
            },
            NEVER);
    assertThat(callWithSession(source, NEVER)).isEqualTo(LOST.plus(CALLERS_SESSION));
  }

  @ParameterizedTest
  @EnumSource
  void theCheckAlsoRunsBesideALostMount(Pool pool) throws Exception {
    startPool(pool);
    assertThat(callWithSession(combine(LOST, request -> Optional.of(SLOW)), NEVER))
        .isEqualTo(LOST.plus(SLOW));
  }

  @ParameterizedTest
  @EnumSource
  void aLostMountIsReportedWhileTheCheckHangs(Pool pool) throws Exception {
    startPool(pool);
    var source =
        combine(
            LOST,
            request -> {
              Uninterruptibles.awaitUninterruptibly(latch);
              return Optional.of(HEALTHY);
            });
    assertThat(callWithSession(source, Duration.ofMillis(50)).conditions())
        .isEqualTo(LOST.conditions());
  }

  @Test
  void retriesOfAHungCheckDoNotUseUpAFixedPool() throws Exception {
    threads = Executors.newFixedThreadPool(4);
    var hasSession = new CopyOnWriteArrayList<Boolean>();
    var hangs = new Semaphore(0);
    var timers = new LinkedBlockingQueue<CompletableFuture<?>>();
    var source =
        new CombinedSource(
            request -> {
              hasSession.add(SESSION.get() != null);
              hangs.release();
              Uninterruptibles.awaitUninterruptibly(latch);
              return Optional.of(HEALTHY);
            },
            request -> LOST,
            NEVER,
            new SourceThreads(
                task -> new Thread(task).start(), (timer, delay) -> timers.add(timer)));
    while (hasSession.size() < 4) {
      assertThat(callWithSession(source, Duration.ofMillis(50)).conditions())
          .isEqualTo(LOST.conditions());
      hangs.acquire();
      timers.take().completeExceptionally(new TimeoutException()); // The check times out.
      timers.take().completeExceptionally(new TimeoutException()); // Its backoff ends.
    }
    assertThat(hasSession.stream().skip(1))
        .as("whether a retry ran on the pool")
        .containsOnly(false);
  }

  @Test
  void mountChecksThatThrowDoNotBlockTheNextRequest() throws Exception {
    startPool(Pool.QUEUES);
    var mount = new AtomicReference<Optional<VolumeHealthReport>>(Optional.empty());
    var source =
        new CombinedSource(
            request -> Optional.of(SLOW), request -> mount.get().orElseThrow(), NEVER);
    assertThatThrownBy(() -> callWithSession(source, NEVER)).hasMessageContaining("No value");

    mount.set(Optional.of(HEALTHY));
    assertThat(callWithSession(source, NEVER)).isEqualTo(SLOW);
  }

  private static CombinedSource combine(
      VolumeHealthReport mount, HealthSource<Optional<VolumeHealthReport>> own) {
    return new CombinedSource(own, request -> mount, NEVER);
  }

  /** Calls a source as the service does, on an executor that passes the caller's session on. */
  private VolumeHealthReport callWithSession(CombinedSource source, Duration timeout)
      throws Exception {
    Executor managed =
        task -> {
          VolumeHealthReport session = SESSION.get();
          threads.execute(
              () -> {
                SESSION.set(session);
                task.run();
              });
        };
    SESSION.set(CALLERS_SESSION);
    return callAsService(managed, source, timeout);
  }

  private void startPool(Pool pool) {
    threads =
        switch (pool) {
          case GROWS -> Executors.newCachedThreadPool();
          case QUEUES -> Executors.newSingleThreadExecutor();
          case REJECTS -> oneThread(new ThreadPoolExecutor.AbortPolicy());
          case RUNS_ON_THE_CALLER -> oneThread(new ThreadPoolExecutor.CallerRunsPolicy());
          case BLOCKS -> oneThread(CombinedSourceExecutorTest::block);
        };
  }

  private static ExecutorService oneThread(RejectedExecutionHandler whenBusy) {
    return new ThreadPoolExecutor(1, 1, 0, SECONDS, new SynchronousQueue<>(), whenBusy);
  }

  private static void block(Runnable task, ThreadPoolExecutor pool) {
    try {
      pool.getQueue().put(task);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new RejectedExecutionException(e);
    }
  }
}
