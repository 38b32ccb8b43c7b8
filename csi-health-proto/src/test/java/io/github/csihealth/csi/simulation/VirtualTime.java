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

  private record Event(long nanos, long number, Runnable action) {}

  private final PriorityQueue<Event> events =
      new PriorityQueue<>(Comparator.comparingLong(Event::nanos).thenComparingLong(Event::number));
  private long nanos;
  private long scheduled;

  double minute() {
    return nanos / NANOS_PER_MINUTE;
  }

  void pass(double minutes) {
    nanos += (long) (minutes * NANOS_PER_MINUTE);
  }

  void schedule(double delay, Runnable action) {
    events.add(new Event(nanos + (long) (delay * NANOS_PER_MINUTE), scheduled++, action));
  }

  @Override
  public long nanoTime() {
    return nanos;
  }

  @Override
  public Deadline now() {
    return Deadline.after(0, TimeUnit.NANOSECONDS, this);
  }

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
