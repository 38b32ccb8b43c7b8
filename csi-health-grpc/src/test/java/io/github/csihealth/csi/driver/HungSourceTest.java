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

/**
 * How {@link SourceCalls} times out and retries calls that ignore their interrupt. The logic is in
 * its {@code SharedCalls}. The test fires the timers.
 *
 * <p>After a timeout, requests for the volume fail until a backoff has passed. The next request
 * then starts a retry on a new thread.
 */
@Timeout(600)
class HungSourceTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private record Timer(CompletableFuture<?> future, Duration delay) {}

  private final List<Timer> timers = new CopyOnWriteArrayList<>();
  private final List<Thread> startedThreads = new ArrayList<>();
  private final List<CountDownLatch> hangs = new CopyOnWriteArrayList<>();
  private final BlockingQueue<CountDownLatch> newHangs = new LinkedBlockingQueue<>();
  private final List<String> usedResults = new CopyOnWriteArrayList<>();
  private volatile boolean isBackendHung = true;

  private final SourceThreads threads =
      new SourceThreads(this::startThread, (future, delay) -> timers.add(new Timer(future, delay)));
  private SourceCalls<String> calls =
      new SourceCalls<>("volumes", request -> callBackend(), threads, TIMEOUT);

  private void startThread(Runnable task) {
    var thread = new Thread(task);
    startedThreads.add(thread);
    thread.start();
  }

  /**
   * While the backend is hung, blocks on a new latch. That latch goes to {@code hangs}, so that the
   * test can end the call, and to {@code newHangs}, so that the test can wait for its start. {@code
   * SourceCalls} runs the returned completion only if it uses the result.
   */
  private Completion<String> callBackend() {
    String result = isBackendHung ? "late" : "in time";
    if (isBackendHung) {
      var hang = new CountDownLatch(1);
      hangs.add(hang);
      newHangs.add(hang);
      Uninterruptibles.awaitUninterruptibly(hang);
    }
    return () -> {
      usedResults.add(result);
      return result;
    };
  }

  @AfterEach
  void endAllCalls() throws InterruptedException {
    for (Thread thread : startedThreads) {
      while (thread.isAlive()) { // After a failure, a call may only just be entering its hang.
        hangs.forEach(CountDownLatch::countDown);
        thread.join(10);
      }
    }
  }

  private CompletableFuture<String> get(String volumeId) {
    return calls.call(new HealthRequest(volumeId, "", "", Map.of()));
  }

  private void timeOutNewestCall() {
    assertThat(fireNewestTimer()).isEqualTo(TIMEOUT);
  }

  /** Ends the backoff that a timeout has started, and returns its length. */
  @CanIgnoreReturnValue
  private Duration endBackoff() {
    return fireNewestTimer();
  }

  private Duration fireNewestTimer() {
    Timer timer = timers.remove(timers.size() - 1);
    timer.future().completeExceptionally(new TimeoutException());
    return timer.delay();
  }

  private void hangAndTimeOut(String volumeId) throws InterruptedException {
    CompletableFuture<String> response = get(volumeId);
    newHangs.take();
    assertThat(response).isNotDone();
    timeOutNewestCall();
    assertThatThrownBy(response::get).hasMessageContaining("DEADLINE_EXCEEDED");
  }

  private void endOldestCall() throws InterruptedException {
    hangs.get(0).countDown();
    startedThreads.get(0).join();
  }

  @Test
  void requestsFailDuringTheBackoffAndThenReachTheRecoveredBackend() throws Exception {
    hangAndTimeOut("vol-1");
    isBackendHung = false;

    assertThatThrownBy(get("vol-1")::get).hasMessageContaining("DEADLINE_EXCEEDED");
    assertThat(startedThreads).hasSize(1);

    endBackoff();
    assertThat(get("vol-1").get()).isEqualTo("in time");
    assertThat(get("vol-1").get()).as("without a backoff").isEqualTo("in time");
  }

  @Test
  void theBackoffDoublesUpToItsCapAndTheThreadsOfAVolumeAreLimited() throws Exception {
    var backoffsInTimeouts = new ArrayList<Long>();
    int maxThreadsPerVolume = 16;
    for (int i = 0; i < maxThreadsPerVolume; i++) {
      hangAndTimeOut("vol-1");
      backoffsInTimeouts.add(endBackoff().dividedBy(TIMEOUT));
    }
    isBackendHung = false;

    assertThat(backoffsInTimeouts).startsWith(1L, 2L, 4L, 8L, 16L, 32L, 64L, 64L).endsWith(64L);
    assertThatThrownBy(get("vol-1")::get)
        .hasMessageContainingAll(
            "RESOURCE_EXHAUSTED", "limit of 16 threads", "If they hang, restart the driver");
    assertThat(get("vol-2").get()).isEqualTo("in time");

    endOldestCall();
    assertThat(get("vol-1").get()).as("once a thread is free").isEqualTo("in time");
  }

  @Test
  void aLateResultIsDropped() throws Exception {
    hangAndTimeOut("vol-1");
    endBackoff();
    isBackendHung = false;
    get("vol-1").get();

    endAllCalls();

    assertThat(usedResults).containsExactly("in time");
  }

  @Test
  void theEndOfAnOlderCallDoesNotEndTheBackoffOfANewerOne() throws Exception {
    hangAndTimeOut("vol-1");
    endBackoff();
    hangAndTimeOut("vol-1");

    endOldestCall();

    assertThat(get("vol-1")).isCompletedExceptionally();
    assertThat(startedThreads).hasSize(2);
  }

  @Test
  void aRetryBypassesTheLimitButAQueuedCallIsNotRetried() throws Exception {
    calls = calls.limitedTo(1); // As the calls for the volumes of a legacy list are limited.
    hangAndTimeOut("vol-1"); // Keeps the only slot.
    endBackoff();
    isBackendHung = false;
    CompletableFuture<String> queued = get("vol-2");
    timeOutNewestCall();
    endBackoff();

    assertThat(queued).isCompletedExceptionally();
    assertThat(get("vol-2")).as("its first call is still queued").isCompletedExceptionally();
    assertThat(get("vol-1").get()).as("a retry needs no free slot").isEqualTo("in time");
  }
}
