package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.degraded;
import static io.github.csihealth.csi.CsiMessages.endCall;
import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.CsiMessages.lastPage;
import static io.github.csihealth.csi.CsiMessages.page;
import static io.github.csihealth.csi.CsiMessages.response;
import static io.github.csihealth.csi.FakeControllerPlugin.GET;
import static io.github.csihealth.csi.FakeControllerPlugin.LIST;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.github.csihealth.csi.internal.poll.PollTime;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.ServerCallStreamObserver;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The calls that the poller makes to drivers that are slow, throttling or unresponsive. The call
 * for a volume hangs unless the test has scripted a response for it.
 */
@Timeout(600)
class HealthPollerLoadTest {

  private static final List<String> NO_VOLUMES = List.of();
  private static final List<String> NONE_UNHEALTHY = List.of();
  private static final VolumeHealthReport HEALTHY = VolumeHealthReport.HEALTHY;

  /** How many calls may fail in a row before a poll stops: the budget of {@code VolumeGroup}. */
  private static final int MAX_FAILURES = 180;

  /** A timeout costs three times as much of that budget as an ordinary failure. */
  private static final int MAX_TIMEOUTS = 60;

  private final FakeControllerPlugin driver = new FakeControllerPlugin();
  private HealthPoller poller = HealthPoller.on(driver.channel);

  HealthPollerLoadTest() {
    driver.offer(GET);
  }

  @AfterEach
  void stop() {
    driver.close();
    Thread.interrupted(); // Clears the interrupt that some tests leave.
  }

  /** Returns the handles from "v" + {@code from} up to, but without, "v" + {@code to}. */
  private static List<String> volumes(int from, int to) {
    return IntStream.range(from, to).mapToObj(i -> "v" + i).toList();
  }

  /** Scripts a healthy response for a range of volumes, and returns their handles. */
  private List<String> scriptHealthy(int from, int to) {
    List<String> volumes = volumes(from, to);
    driver.scriptGets(volumes, CsiMessages::healthy);
    return volumes;
  }

  /** Scripts the same error for a range of volumes, and returns their handles. */
  private List<String> scriptFailing(int from, int to, Status error) {
    List<String> volumes = volumes(from, to);
    volumes.forEach(volume -> driver.scriptGet(volume, error));
    return volumes;
  }

  private void endHungCallAsHealthy(String volume) {
    endCall(response(healthy(volume)), driver.hanging.remove(volume));
  }

  @Nested
  class Responses {

    @Test
    void aResponseThatArrivesAfterAllOthersIsReported() throws Exception {
      var volumes = new ArrayList<>(List.of("slow"));
      volumes.addAll(scriptHealthy(0, 100));
      var slowCallHangs = new CountDownLatch(1);
      var othersAreReported = new CountDownLatch(100);
      driver.onHang(volume -> slowCallHangs.countDown());
      poller =
          HealthPoller.on(driver.channel, Duration.ofDays(1))
              .onReport((volume, report) -> othersAreReported.countDown());
      var poll = new FutureTask<>(() -> poller.poll(volumes, NONE_UNHEALTHY));
      new Thread(poll).start();
      slowCallHangs.await();
      othersAreReported.await();

      endHungCallAsHealthy("slow");

      assertThat(poll.get()).hasSize(101).containsEntry("slow", HEALTHY);
      assertThat(poller.problem()).isEmpty();
    }

    @Test
    void aCallThatTimesOutGivesNoReport() {
      // The call for "late" hangs. The call for v1 gets no deadline, because a slow machine could
      // miss one.
      poller =
          HealthPoller.on(channelWithDeadlinesOnFirstGets(/* count= */ 1), Duration.ofMillis(200));
      driver.scriptGet("v1", healthy("v1"));
      assertThat(poller.poll(List.of("late", "v1"), NONE_UNHEALTHY)).containsOnlyKeys("v1");
      assertThat(poller.problem().orElseThrow())
          .startsWith("ControllerGetVolumeHealth for volume late: DEADLINE_EXCEEDED");
    }
  }

  @Nested
  class Calls {

    /** The driver responds to its oldest call whenever the poller has reached the limit. */
    @Test
    void maxCallsLimitsConcurrentCalls() throws Exception {
      var calls = new LinkedBlockingQueue<String>();
      driver.onHang(calls::add);
      var poll =
          new FutureTask<>(() -> poller.withMaxCalls(3).poll(volumes(0, 10), NONE_UNHEALTHY));
      new Thread(poll).start();
      var running = new ArrayDeque<String>();
      for (int left = 10; left > 0; left--) {
        while (running.size() < Math.min(3, left)) {
          running.add(calls.take());
        }
        // A correct poller passes however long this waits.
        assertThat(calls.poll(50, MILLISECONDS)).as("a call beyond the limit").isNull();
        endHungCallAsHealthy(running.remove());
      }
      assertThat(poll.get()).hasSize(10);
    }

    /** All calls hang, and the poll ends when it first has to wait for one. */
    @Test
    void byDefault32CallsAreConcurrent() {
      var interruptedWhenItWaits =
          new PollTime() {
            @Override
            public Deadline now() {
              return SYSTEM.now();
            }

            @Override
            public <T> BlockingQueue<T> newQueue() {
              return new LinkedBlockingQueue<>() {
                @Override
                public T take() throws InterruptedException {
                  throw new InterruptedException();
                }
              };
            }
          };

      VirtualPollers.ofController(
              channelWithDeadlinesOnFirstGets(/* count= */ 0), interruptedWhenItWaits)
          .poll(volumes(0, 100), NONE_UNHEALTHY);

      assertThat(driver.gets).hasSize(32);
    }

    /** The second call would be due in half an hour, so an interrupt ends the poll before it. */
    @Test
    void spreadOverDelaysTheNextCall() {
      poller =
          poller
              .spreadOver(Duration.ofHours(1))
              .onReport((volume, report) -> Thread.currentThread().interrupt());
      assertThat(poller.poll(scriptHealthy(1, 3), NONE_UNHEALTHY)).containsOnlyKeys("v1");
      assertThat(driver.gets).containsExactly("v1");
    }

    @Test
    void aShortSpreadStillPollsEveryVolume() {
      List<String> volumes = scriptHealthy(0, 1000);
      assertThat(poller.spreadOver(Duration.ofMillis(50)).poll(volumes, NONE_UNHEALTHY))
          .hasSize(1000);
    }

    @Test
    void callsForVolumesThatAListOmitsAreNotSpread() {
      driver.offer(GET, LIST);
      driver.scriptPages(lastPage());
      List<String> volumes = scriptHealthy(0, 10);
      // If the calls were spread over the hour, the test would time out.
      assertThat(poller.spreadOver(Duration.ofHours(1)).poll(volumes, /* unhealthy= */ volumes))
          .hasSize(10);
    }

    @Test
    void zeroCallsAndANegativeSpreadAreRejected() {
      assertThatIllegalArgumentException().isThrownBy(() -> poller.withMaxCalls(0));
      assertThatIllegalArgumentException()
          .isThrownBy(() -> poller.spreadOver(Duration.ofNanos(-1)));
    }
  }

  @Nested
  class UnresponsiveDriver {

    @Test
    void aPollStopsAfterConsecutiveTimeoutsAndTheNextResumesThere() {
      List<String> volumes = scriptFailing(0, 10_000, Status.DEADLINE_EXCEEDED);
      assertThat(poller.poll(volumes, NONE_UNHEALTHY)).isEmpty();
      assertThat(driver.gets).hasSize(MAX_TIMEOUTS);
      // The problem names three of the 60 called volumes, and three of the 9,940 skipped ones.
      assertThat(poller.problem().orElseThrow())
          .contains("and 57 more: DEADLINE_EXCEEDED", "and 9937 more: too many calls have failed");
      List<String> called = List.copyOf(driver.gets);
      driver.gets.clear();
      scriptHealthy(0, 10_000);
      assertThat(poller.poll(volumes, NONE_UNHEALTHY)).hasSize(10_000);
      assertThat(driver.gets.subList(10_000 - MAX_TIMEOUTS, 10_000))
          .as("the volumes that timed out come last")
          .isEqualTo(called);
    }

    /**
     * Until it times out, a running call takes as much of the budget as an ordinary failure. So the
     * poll does not start all 1,000 calls, although {@code withMaxCalls} allows that.
     */
    @Test
    void callsThatHangCountBeforeTheyTimeOut() {
      List<String> hanging = volumes(0, 1000);
      HealthPoller.on(channelWithDeadlinesOnFirstGets(hanging.size()), Duration.ofMillis(200))
          .withMaxCalls(1000)
          .poll(hanging, NONE_UNHEALTHY);
      assertThat(driver.gets).hasSizeLessThanOrEqualTo(MAX_FAILURES);
    }

    /**
     * An oversized response has the same status code as throttling. Throttling costs as much of the
     * budget as a timeout, but an oversized response is an ordinary failure.
     */
    @Test
    void anOversizedResponseDoesNotCountAsThrottling() {
      Status tooLarge =
          Status.RESOURCE_EXHAUSTED.withDescription("gRPC message exceeds maximum size 4: 5");
      poller.poll(scriptFailing(0, 1000, tooLarge), NONE_UNHEALTHY);
      assertThat(driver.gets).as("as with ordinary failures").hasSize(MAX_FAILURES);
    }
  }

  /** After its second failure, a volume skips one poll. */
  @Test
  void aVolumeSkippedByBackoffIsReportedAsAProblem() {
    List<String> volumes = scriptHealthy(0, 2);
    driver.scriptGet("v0", Status.NOT_FOUND);
    poller.poll(volumes, NONE_UNHEALTHY);
    poller.poll(volumes, NONE_UNHEALTHY);
    assertThat(poller.poll(volumes, NONE_UNHEALTHY)).containsOnlyKeys("v1");
    // Poll 1 calls v0 and v1, poll 2 calls the failed v0 last, and poll 3 calls only v1.
    assertThat(driver.gets).containsExactly("v0", "v1", "v1", "v0", "v1");
    assertThat(poller.problem()).hasValue("no report for volume v0: its last calls failed");
  }

  @Nested
  class Interrupts {

    @Test
    void anInterruptedPollCancelsItsCallsAndReturnsTheReportsSoFar() {
      scriptHealthy(0, 2);
      driver.onGet(volume -> {
        if (volume.equals("hangs")) {
          Thread.currentThread().interrupt();
        }
      });
      var reports = poller.poll(List.of("v0", "hangs", "v1"), NONE_UNHEALTHY);
      assertThat(Thread.interrupted()).isTrue();
      assertThat(reports).containsOnlyKeys("v0");
      assertThat(((ServerCallStreamObserver<?>) driver.hanging.get("hangs")).isCancelled())
          .isTrue();
      assertThat(poller.problem())
          .hasValue("no report for volume hangs, v1: the poll was interrupted");
    }

    @Test
    void anInterruptedPollFetchesNoMorePages() {
      driver.offer(GET, LIST);
      driver.scriptPages(page("t1", degraded("v1", "A")), lastPage());
      driver.onList(Thread.currentThread()::interrupt);
      poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      assertThat(Thread.interrupted()).isTrue();
      assertThat(driver.tokens()).as("only the first page").containsExactly("");
      assertThat(poller.problem().orElseThrow()).contains("interrupted");
    }

    @Test
    void aPollOnAnInterruptedThreadFetchesNoPage() {
      driver.offer(GET, LIST);
      driver.scriptPages(page("t1", degraded("v1", "A")), lastPage());
      Thread.currentThread().interrupt();
      poller.poll(NO_VOLUMES, NONE_UNHEALTHY);
      assertThat(Thread.interrupted()).isTrue();
      assertThat(driver.listRequests).isEmpty();
      assertThat(poller.problem().orElseThrow()).contains("interrupted");
    }
  }

  /** Returns a channel on which only the first {@code count} per-volume calls can time out. */
  private Channel channelWithDeadlinesOnFirstGets(int count) {
    var gets = new AtomicInteger();
    return ClientInterceptors.intercept(
        driver.channel,
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            boolean mayTimeOut =
                method.getFullMethodName().endsWith("GetVolumeHealth")
                    && gets.incrementAndGet() <= count;
            return next.newCall(method, mayTimeOut ? options : options.withDeadline(null));
          }
        });
  }
}
