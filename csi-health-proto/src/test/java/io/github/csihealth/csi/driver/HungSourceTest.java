package io.github.csihealth.csi.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.internal.calls.SharedCalls.Completion;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Calls that ignore their interrupt, on a timer that the test fires. */
@Timeout(600)
class HungSourceTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private record Timer(CompletableFuture<?> future, Duration delay) {}

  private final List<Timer> timers = new CopyOnWriteArrayList<>();
  private final List<Thread> started = new ArrayList<>();
  private final List<CountDownLatch> hangs = new CopyOnWriteArrayList<>();
  private final BlockingQueue<CountDownLatch> entered = new LinkedBlockingQueue<>();
  private final List<String> finished = new CopyOnWriteArrayList<>();
  private volatile boolean isBackendHung = true;

  private final SourceThreads threads =
      new SourceThreads(this::startThread, (future, delay) -> timers.add(new Timer(future, delay)));
  private SourceCalls<String> calls =
      new SourceCalls<>("volumes", request -> callBackend(), threads, TIMEOUT);

  private void startThread(Runnable task) {
    var thread = new Thread(task);
    started.add(thread);
    thread.start();
  }

  private Completion<String> callBackend() {
    String result = isBackendHung ? "late" : "in time";
    if (isBackendHung) {
      var hang = new CountDownLatch(1);
      hangs.add(hang);
      entered.add(hang);
      Uninterruptibles.awaitUninterruptibly(hang);
    }
    return () -> {
      finished.add(result);
      return result;
    };
  }

  @AfterEach
  void endAllCalls() throws InterruptedException {
    for (Thread thread : started) {
      while (thread.isAlive()) { // After a failure, a call may only just be entering its hang.
        hangs.forEach(CountDownLatch::countDown);
        thread.join(10);
      }
    }
  }

  private CompletableFuture<String> get(String volumeId) {
    return calls.call(new HealthRequest(volumeId, "", "", Map.of()));
  }

  /** Fires the newest timer, and returns its delay. */
  @CanIgnoreReturnValue
  private Duration fireTimer() {
    Timer timer = timers.remove(timers.size() - 1);
    timer.future().completeExceptionally(new TimeoutException());
    return timer.delay();
  }

  private void hangAndTimeOut(String volumeId) throws InterruptedException {
    CompletableFuture<String> response = get(volumeId);
    entered.take();
    assertThat(response).isNotDone();
    assertThat(fireTimer()).isEqualTo(TIMEOUT);
    assertThatThrownBy(response::get).hasMessageContaining("DEADLINE_EXCEEDED");
  }

  @Test
  void requestsFailDuringTheBackoffAndThenReachTheRecoveredBackend() throws Exception {
    hangAndTimeOut("vol-1");
    isBackendHung = false;

    assertThatThrownBy(get("vol-1")::get).hasMessageContaining("DEADLINE_EXCEEDED");
    assertThat(started).hasSize(1);

    fireTimer();
    assertThat(get("vol-1").get()).isEqualTo("in time");
    assertThat(get("vol-1").get()).as("without a backoff").isEqualTo("in time");
  }

  @Test
  void theBackoffDoublesUpToItsCapAndTheThreadsOfAVolumeAreLimited() throws Exception {
    var backoffs = new ArrayList<Long>();
    for (int i = 0; i < 16; i++) {
      hangAndTimeOut("vol-1");
      backoffs.add(fireTimer().dividedBy(TIMEOUT));
    }
    isBackendHung = false;

    assertThat(backoffs).startsWith(1L, 2L, 4L, 8L, 16L, 32L, 64L, 64L).endsWith(64L);
    assertThatThrownBy(get("vol-1")::get)
        .hasMessageContainingAll(
            "RESOURCE_EXHAUSTED", "limit of 16 threads", "If they hang, restart the driver");
    assertThat(get("vol-2").get()).isEqualTo("in time");

    hangs.get(0).countDown();
    started.get(0).join();
    assertThat(get("vol-1").get()).as("once a thread is free").isEqualTo("in time");
  }

  @Test
  void aLateResultIsDropped() throws Exception {
    hangAndTimeOut("vol-1");
    fireTimer();
    isBackendHung = false;
    get("vol-1").get();

    endAllCalls();

    assertThat(finished).containsExactly("in time");
  }

  @Test
  void theEndOfAnOlderCallDoesNotEndTheBackoffOfANewerOne() throws Exception {
    hangAndTimeOut("vol-1");
    fireTimer();
    hangAndTimeOut("vol-1");

    hangs.get(0).countDown();
    started.get(0).join();

    assertThat(get("vol-1")).isCompletedExceptionally();
    assertThat(started).hasSize(2);
  }

  @Test
  void aRetryDoesNotWaitForTheThreadsOfListsAndAQueuedCallIsNotRetried() throws Exception {
    calls = calls.limitedTo(1);
    hangAndTimeOut("vol-1");
    fireTimer();
    isBackendHung = false;
    CompletableFuture<String> queued = get("vol-2");
    fireTimer();
    fireTimer();

    assertThat(queued).isCompletedExceptionally();
    assertThat(get("vol-2")).isCompletedExceptionally();
    assertThat(get("vol-1").get()).isEqualTo("in time");
  }
}
