package io.github.csihealth.testkit;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Checks the timeout of RPCs by their deadlines, without waiting for them. */
public final class DeadlineRecorder implements ClientInterceptor {
  private final Deadline created = Deadline.after(0, NANOSECONDS);
  private final List<Deadline> deadlines = new CopyOnWriteArrayList<>();

  @Override
  public <Q, R> ClientCall<Q, R> interceptCall(
      MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
    deadlines.add(options.getDeadline());
    return next.newCall(method, options);
  }

  /** Each call began between the creation of this recorder and now, however slow the machine is. */
  public void assertEachCallHadTimeout(Duration timeout) {
    Deadline earliest = created.offset(timeout.toNanos(), NANOSECONDS);
    Deadline latest = Deadline.after(timeout.toNanos(), NANOSECONDS);
    assertThat(deadlines)
        .isNotEmpty()
        .allSatisfy(deadline -> assertThat(deadline).isBetween(earliest, latest));
  }
}
