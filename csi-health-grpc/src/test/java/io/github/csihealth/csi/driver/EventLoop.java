package io.github.csihealth.csi.driver;

import com.google.common.base.Ticker;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.csi.internal.poll.PollTime;
import io.grpc.Context;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;

/**
 * Runs a service and a poller on one thread, in virtual time. Code that waits runs the events that
 * are due meanwhile.
 */
final class EventLoop extends Ticker implements PollTime {
  private record Event(long nanos, long sequence, Runnable action) {}

  private final PriorityQueue<Event> events =
      new PriorityQueue<>(
          Comparator.comparingLong(Event::nanos).thenComparingLong(Event::sequence));
  private long nanos;
  private long nextSequence;

  @Override
  public long read() {
    return nanos;
  }

  void schedule(Duration delay, Runnable action) {
    events.add(new Event(nanos + delay.toNanos(), nextSequence++, action));
  }

  /** Returns threads on which each call of a source takes this long. */
  SourceThreads threads(Duration latency) {
    return new SourceThreads(
        task -> schedule(latency, task),
        (future, delay) ->
            schedule(delay, () -> future.completeExceptionally(new TimeoutException())));
  }

  void runFor(Duration time) {
    runUntil(() -> false, time);
  }

  void runUntil(BooleanSupplier isDone, Duration maxTime) {
    long end = nanos + maxTime.toNanos();
    while (!isDone.getAsBoolean()) {
      if (events.isEmpty() || events.element().nanos() > end) {
        nanos = Math.max(nanos, end);
        return;
      }
      Event event = events.remove();
      nanos = Math.max(nanos, event.nanos());
      Context.ROOT.run(event.action());
    }
  }

  @Override
  public Deadline now() {
    return Deadline.after(0, TimeUnit.NANOSECONDS, deadlines);
  }

  private final Deadline.Ticker deadlines =
      new Deadline.Ticker() {
        @Override
        public long nanoTime() {
          return nanos;
        }
      };

  @Override
  public <T> BlockingQueue<T> newQueue() {
    return new LinkedBlockingQueue<>() {
      @Override
      public T poll(long timeout, TimeUnit unit) {
        runUntil(() -> !this.isEmpty(), Duration.ofNanos(Math.max(0, unit.toNanos(timeout))));
        return this.poll();
      }

      @Override
      public T take() {
        runUntil(() -> !this.isEmpty(), Duration.ofHours(1));
        return this.remove();
      }
    };
  }
}
