package io.github.csihealth.examples.monitor.controller;

import static io.github.csihealth.examples.monitor.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class WorkQueueTest {

  private final AtomicInteger runs = new AtomicInteger();

  @Test
  void aKeyWaitsOnceAndHasOneWorker() {
    var open = new Semaphore(0);
    var running = new AtomicInteger();
    try (var queue =
        new WorkQueue(
            4,
            key -> {
              assertThat(running.incrementAndGet()).isEqualTo(1);
              open.acquireUninterruptibly();
              running.decrementAndGet();
              runs.incrementAndGet();
              return Optional.empty();
            })) {
      queue.add("a");
      eventually("the work begins", () -> running.get() == 1);
      for (int i = 0; i < 10; i++) {
        queue.add("a");
      }
      open.release(10);
      eventually("both runs end", () -> runs.get() == 2);
    }
    assertThat(runs).hasValue(2);
  }

  /** Or a key that is added again and again would have more and more timers. */
  @Test
  void whatWasSaidLastDecidesWhenAKeyComesBack() {
    try (var queue =
        new WorkQueue(
            1,
            key ->
                switch (runs.incrementAndGet()) {
                  case 1 -> Optional.of(Duration.ofMillis(300));
                  case 2 -> Optional.of(Duration.ofMillis(600));
                  default -> Optional.empty();
                })) {
      long start = System.nanoTime();
      queue.add("a");
      eventually("a first run", () -> runs.get() == 1);
      queue.add("a");
      eventually("the last run", () -> runs.get() == 3);
      assertThat(Duration.ofNanos(System.nanoTime() - start)).isGreaterThan(Duration.ofMillis(600));
    }
  }

  @Test
  void anErrorLosesNoWorkerAndNoOtherKey() {
    try (var queue =
        new WorkQueue(
            1,
            key -> {
              runs.incrementAndGet();
              throw new StackOverflowError();
            })) {
      queue.add("a");
      queue.add("b");
      eventually("both were tried", () -> runs.get() == 2);
      queue.add("a");
      eventually("it is tried again", () -> runs.get() == 3);
    }
  }

  @Test
  void closingWaitsForTheWorkThatHasBegunAndDropsTheRest() {
    var queue =
        new WorkQueue(
            1,
            key -> {
              runs.incrementAndGet();
              sleep();
              runs.incrementAndGet();
              return Optional.of(Duration.ZERO);
            });
    queue.add("a");
    queue.add("b");
    eventually("the work begins", () -> runs.get() == 1);
    queue.close();
    queue.add("c");
    assertThat(runs).hasValue(2);
  }

  private static void sleep() {
    try {
      Thread.sleep(200);
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }
}
