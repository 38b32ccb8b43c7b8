package io.github.csihealth.csi.internal.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class BoundedExecutorTest {

  private static final int ONE_THREAD = 1;

  /** The work of each thread that the executor has requested. A test runs it on its own thread. */
  private final List<Runnable> requestedThreads = new ArrayList<>();

  @Test
  void queuedTasksRunUninterruptedAndFreeTheThread() {
    var executor = new BoundedExecutor(requestedThreads::add, ONE_THREAD);
    var interrupted = new ArrayList<Boolean>();
    executor.execute(() -> Thread.currentThread().interrupt());
    executor.execute(() -> interrupted.add(Thread.interrupted()));
    assertThat(requestedThreads).hasSize(1);

    requestedThreads.get(0).run();
    assertThat(interrupted).containsExactly(false);
    executor.execute(() -> {});
    assertThat(requestedThreads).hasSize(2);
  }

  @Test
  void aRejectedTaskHoldsNoThread() {
    var executor =
        new BoundedExecutor(
            task -> {
              throw new RejectedExecutionException("full");
            },
            ONE_THREAD);
    // If the first task still held the only thread, the second would be queued, not rejected.
    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(() -> executor.execute(() -> {})).hasMessage("full");
    }
  }
}
