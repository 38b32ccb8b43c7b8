package io.github.csihealth.csi.internal.poll;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.grpc.Deadline;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** How a poll reads the time and waits. A simulation overrides both methods with virtual time. */
public interface PollTime {

  /** Real time. */
  PollTime SYSTEM = new PollTime() {};

  /** Returns the current time, as a deadline that expires now. */
  default Deadline now() {
    return Deadline.after(0, NANOSECONDS);
  }

  /** Returns a new queue, on which a poll waits for its calls to end. */
  default <T> BlockingQueue<T> newQueue() {
    return new LinkedBlockingQueue<>();
  }
}
