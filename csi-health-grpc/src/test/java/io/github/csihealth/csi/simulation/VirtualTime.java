package io.github.csihealth.csi.simulation;

import io.github.csihealth.csi.internal.poll.PollTime;
import io.grpc.Deadline;
import java.util.Comparator;
import java.util.PriorityQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** Time that passes only while the poller waits. All durations of the simulation are minutes. */
final class VirtualTime extends Deadline.Ticker implements PollTime {
  private static final double NANOS_PER_MINUTE = 60e9;

  /** Events of the same time run in the order of their sequence numbers. */
  private record Event(long nanos, long sequence, Runnable action) {}

  private final PriorityQueue<Event> events =
      new PriorityQueue<>(
          Comparator.comparingLong(Event::nanos).thenComparingLong(Event::sequence));
  private long nanos;
  private long nextSequence;

  double minute() {
    return nanos / NANOS_PER_MINUTE;
  }

  void pass(double minutes) {
    nanos += (long) (minutes * NANOS_PER_MINUTE);
  }

  void schedule(double delay, Runnable action) {
    events.add(new Event(nanos + (long) (delay * NANOS_PER_MINUTE), nextSequence++, action));
  }

  @Override
  public long nanoTime() {
    return nanos;
  }

  @Override
  public Deadline now() {
    return Deadline.after(0, TimeUnit.NANOSECONDS, this);
  }

  /**
   * Returns a queue that, instead of blocking, advances the time and runs the events that are due.
   */
  @Override
  public <T> BlockingQueue<T> newQueue() {
    return new LinkedBlockingQueue<>() {
      @Override
      public T poll(long timeout, TimeUnit unit) {
        long end = nanos + Math.max(0, unit.toNanos(timeout));
        while (this.isEmpty() && !events.isEmpty() && events.element().nanos <= end) {
          runNextEvent();
        }
        if (this.isEmpty()) {
          nanos = end;
        }
        return this.poll();
      }

      @Override
      public T take() {
        while (this.isEmpty()) {
          runNextEvent();
        }
        return this.remove();
      }
    };
  }

  private void runNextEvent() {
    Event event = events.remove();
    nanos = Math.max(nanos, event.nanos);
    event.action.run();
  }
}
