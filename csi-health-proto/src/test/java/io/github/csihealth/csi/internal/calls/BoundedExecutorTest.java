package io.github.csihealth.csi.internal.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import org.junit.jupiter.api.Test;

class BoundedExecutorTest {

  private static final int ONE_THREAD = 1;

  private final List<Runnable> started = new ArrayList<>();

  @Test
  void queuedTasksRunUninterruptedAndFreeTheThread() {
    var executor = new BoundedExecutor(started::add, ONE_THREAD);
    var interrupted = new ArrayList<Boolean>();
    executor.execute(() -> Thread.currentThread().interrupt());
    executor.execute(() -> interrupted.add(Thread.interrupted()));
    assertThat(started).hasSize(1);

    started.get(0).run();
    assertThat(interrupted).containsExactly(false);
    executor.execute(() -> {});
    assertThat(started).hasSize(2);
  }

  @Test
  void aRejectedTaskHoldsNoThread() {
    var executor =
        new BoundedExecutor(
            task -> {
              throw new RejectedExecutionException("full");
            },
            ONE_THREAD);
    for (int i = 0; i < 2; i++) {
      assertThatThrownBy(() -> executor.execute(() -> {})).hasMessage("full");
    }
  }
}
