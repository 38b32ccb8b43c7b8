package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.driver.HealthRequest;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.csi.internal.calls.SharedCalls;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Duration;
import java.util.Map;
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
  private static final ThreadLocal<VolumeHealthReport> SESSION = new ThreadLocal<>();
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
    start(pool);
    assertThat(call(beside(HEALTHY, request -> Optional.of(SESSION.get())), NEVER)).isEqualTo(SLOW);
  }

  @Test
  void aDirectExecutorMayCloseItsSessionAfterEachTask() throws Exception {
    threads = MoreExecutors.newDirectExecutorService();
    Executor closing =
        task -> {
          SESSION.set(SLOW);
          threads.execute(task);
          SESSION.remove();
        };
    var source = beside(HEALTHY, request -> Optional.of(SESSION.get()));
    assertThat(callOn(closing, source, NEVER)).isEqualTo(SLOW);
  }

  @Test
  void aSecondThreadHasTheSessionAndRunsBesideTheMountChecks() throws Exception {
    start(Pool.GROWS);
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
    assertThat(call(source, NEVER).conditions()).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource
  void theCheckAlsoRunsBesideALostMount(Pool pool) throws Exception {
    start(pool);
    assertThat(call(beside(LOST, request -> Optional.of(SLOW)), NEVER).conditions()).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource
  void aLostMountIsReportedWhileTheCheckHangs(Pool pool) throws Exception {
    start(pool);
    var source =
        beside(
            LOST,
            request -> {
              Uninterruptibles.awaitUninterruptibly(latch);
              return Optional.of(HEALTHY);
            });
    assertThat(call(source, Duration.ofMillis(50)).conditions()).isEqualTo(LOST.conditions());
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
      assertThat(call(source, Duration.ofMillis(50)).conditions()).isEqualTo(LOST.conditions());
      hangs.acquire();
      timers.take().completeExceptionally(new TimeoutException()); // The check times out.
      timers.take().completeExceptionally(new TimeoutException()); // Its backoff ends.
    }
    assertThat(hasSession.stream().skip(1)).as("the retries on the pool").containsOnly(false);
  }

  @Test
  void mountChecksThatThrowDoNotBlockTheNextRequest() throws Exception {
    start(Pool.QUEUES);
    var mount = new AtomicReference<Optional<VolumeHealthReport>>(Optional.empty());
    var source =
        new CombinedSource(
            request -> Optional.of(SLOW), request -> mount.get().orElseThrow(), NEVER);
    assertThatThrownBy(() -> call(source, NEVER)).hasMessageContaining("No value");

    mount.set(Optional.of(HEALTHY));
    assertThat(call(source, NEVER)).isEqualTo(SLOW);
  }

  private static CombinedSource beside(
      VolumeHealthReport mount, HealthSource<Optional<VolumeHealthReport>> own) {
    return new CombinedSource(own, request -> mount, NEVER);
  }

  /** Calls a source as the service does, on an executor that passes the caller's session on. */
  private VolumeHealthReport call(CombinedSource source, Duration timeout) throws Exception {
    Executor managed =
        task -> {
          VolumeHealthReport session = SESSION.get();
          threads.execute(
              () -> {
                SESSION.set(session);
                task.run();
              });
        };
    SESSION.set(SLOW);
    return callOn(managed, source, timeout);
  }

  private static VolumeHealthReport callOn(
      Executor executor, CombinedSource source, Duration timeout) throws Exception {
    var calls =
        new SharedCalls<HealthRequest, VolumeHealthReport>(
            request -> source.get(request)::orElseThrow,
            request -> new SourceThreads.Subject("nodeVolumes", ""),
            new SourceThreads(executor, (future, delay) -> {}));
    return calls.call(new HealthRequest("id", "/target", "", Map.of()), timeout).get();
  }

  private void start(Pool pool) {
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
