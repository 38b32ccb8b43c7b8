package io.github.csihealth.benchmarks;

import static java.util.stream.Collectors.joining;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * Polls a driver that does not list and needs half a second for each volume. All times are a tenth
 * of those that are printed.
 */
public final class SlowDriver {

  private static final int SCALE = 10;
  private static final int VOLUMES = 10_000;
  private static final Duration ANSWER = Duration.ofMillis(500).dividedBy(SCALE);
  private static final Duration TIMEOUT = Duration.ofSeconds(15).dividedBy(SCALE);

  private SlowDriver() {}

  public static void main(String[] args) throws Exception {
    List<String> volumes = CannedDriver.volumeIds(VOLUMES);
    try (FakeDriver driver = FakeDriver.start()) {
      driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
      volumes.forEach(driver::healthy);
      HealthPoller.on(driver.channel()).poll(volumes, List.of()); // So that all code is warm.
      driver.delay(CsiMethods.GET_VOLUME_HEALTH, ANSWER);

      measure(
          "at once",
          driver,
          volumes,
          (channel, known) ->
              HealthPoller.on(channel, TIMEOUT)
                  .onReport((volume, report) -> known.run())
                  .poll(volumes, List.of()));
      measure(
          "over 5 minutes",
          driver,
          volumes,
          (channel, known) ->
              HealthPoller.on(channel, TIMEOUT)
                  .spreadOver(Duration.ofMinutes(5).dividedBy(SCALE))
                  .onReport((volume, report) -> known.run())
                  .poll(volumes, List.of()));
    }
  }

  /** A poll that says when the report of one more volume is known. */
  private interface Poll extends BiConsumer<Channel, Runnable> {}

  private static void measure(
      String name, FakeDriver driver, Collection<String> volumes, Poll poll) {
    int before = driver.calls(CsiMethods.GET_VOLUME_HEALTH);
    var counter = new CallCounter();
    var known = new ArrayList<Long>();
    long start = System.nanoTime();
    poll.accept(
        ClientInterceptors.intercept(driver.channel(), counter),
        () -> known.add(System.nanoTime() - start));
    String delays =
        Stream.of(0, known.size() / 2, known.size() - 1)
            .map(i -> "%.1f s".formatted(known.get(i) * SCALE / 1e9))
            .collect(joining(", "));
    System.out.printf(
        "%-15s %d calls for %d volumes, %d at the same time; first, median and last report after %s%n",
        name,
        driver.calls(CsiMethods.GET_VOLUME_HEALTH) - before,
        volumes.size(),
        counter.most,
        delays);
  }

  /** Counts how many calls there are at the same time. */
  private static final class CallCounter implements ClientInterceptor {

    private int now;
    private int most;

    private synchronized void count(int change) {
      now += change;
      most = Math.max(most, now);
    }

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(
        MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
      return new SimpleForwardingClientCall<>(next.newCall(method, options)) {
        @Override
        public void start(Listener<A> listener, Metadata headers) {
          count(1);
          super.start(
              new SimpleForwardingClientCallListener<>(listener) {
                @Override
                public void onClose(Status status, Metadata trailers) {
                  count(-1);
                  super.onClose(status, trailers);
                }
              },
              headers);
        }
      };
    }
  }
}
