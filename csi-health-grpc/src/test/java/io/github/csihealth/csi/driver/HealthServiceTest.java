package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.github.csihealth.csi.internal.calls.CurrentCall;
import io.github.csihealth.csi.internal.calls.SourceThreads;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** How {@link HealthService} calls a source, and what a caller sees if the source fails. */
class HealthServiceTest {

  private static final Optional<VolumeHealthReport> HEALTHY =
      Optional.of(VolumeHealthReport.HEALTHY);

  private final ExecutorService threads = Executors.newCachedThreadPool();

  @AfterEach
  void stop() {
    threads.shutdownNow();
  }

  @Test
  void aSetupThatCanNeverWorkIsRejectedAtOnce() {
    // The message for a null is the name of its parameter.
    assertThatThrownBy(() -> HealthService.on(null)).hasMessage("threads");
    assertThatThrownBy(() -> HealthService.on(threads, null)).hasMessage("timeout");
    assertThatThrownBy(() -> HealthService.on(threads).list(null)).hasMessage("source");
    assertThatThrownBy(() -> HealthService.on(threads, Duration.ZERO))
        .hasMessage("the timeout must be positive, not PT0S");
  }

  @Test
  void aVolumeThatDoesNotExistIsNotFound() {
    assertFailure(request -> Optional.empty(), "NOT_FOUND: there is no such volume");
  }

  @Test
  void theStatusThatASourceThrowsReachesTheCaller() {
    assertFailure(
        request -> {
          throw Status.UNAVAILABLE.withDescription("the array restarts").asException();
        },
        "UNAVAILABLE: the array restarts");
  }

  @Test
  void secretsAreNotRepeated() {
    assertFailure(
        request -> {
          throw Status.UNAUTHENTICATED
              .withDescription("no user " + request.secrets().get("user"))
              .asException();
        },
        "UNAUTHENTICATED: no user ***");
  }

  @Test
  void otherExceptionsRevealOnlyTheirClass() {
    assertFailure(
        request -> {
          throw new IOException("password=s3cret");
        },
        "INTERNAL: the driver failed with java.io.IOException");
  }

  /**
   * Callers would take UNIMPLEMENTED for a driver without health, and clear conditions sooner.
   * UNKNOWN and OK name no failure.
   */
  @ParameterizedTest
  @EnumSource(
      value = Status.Code.class,
      names = {"UNIMPLEMENTED", "UNKNOWN", "OK"})
  void aStatusThatWouldMisleadBecomesInternal(Status.Code code) {
    assertFailure(
        request -> {
          throw code.toStatus().withDescription("no such method").asException();
        },
        "INTERNAL: no such method");
  }

  @Test
  void theCauseOfAnExceptionMayChooseTheStatus() {
    assertFailure(
        request -> {
          throw new IOException(
              "vol-1", Status.UNAVAILABLE.withDescription("it restarts").asRuntimeException());
        },
        "UNAVAILABLE: it restarts");
  }

  @Test
  void anErrorIsAFailureToo() {
    assertFailure(
        request -> {
          throw new StackOverflowError();
        },
        "INTERNAL: the driver failed with java.lang.StackOverflowError");
  }

  @Test
  void unknownHealthIsNotTakenForHealthy() {
    var unknown = VolumeHealthReport.of(new VolumeHealthCondition(UNKNOWN, "Odd", ""));

    assertFailure(
        request -> Optional.of(unknown),
        "INTERNAL: the driver reports only unknown conditions for volume vol-1");
  }

  @Test
  void aLongDescriptionIsTruncatedTo2000Characters() {
    assertFailure(
        request -> {
          throw Status.UNAVAILABLE.withDescription("x".repeat(20_000)).asException();
        },
        "UNAVAILABLE: " + "x".repeat(1997) + "...");
  }

  @Test
  void aCallThatTimesOutIsInterrupted() throws InterruptedException {
    var interrupted = new CountDownLatch(1);
    var timers = new LinkedBlockingQueue<CompletableFuture<?>>();
    var manuallyTimed = new SourceThreads(threads, (timer, delay) -> timers.add(timer));
    HealthService health =
        HealthService.onThreads(manuallyTimed, Duration.ofMillis(50))
            .volumes(request -> {
              if (request.volumeId().equals("vol-1")) {
                // Fires the timeout only now, so that the source is sure to be running.
                CompletableFuture<?> timeout = timers.take();
                threads.execute(() -> timeout.completeExceptionally(new TimeoutException()));
                try {
                  new CountDownLatch(1).await(); // Only an interrupt ends this.
                } catch (InterruptedException e) {
                  interrupted.countDown();
                }
              }
              return HEALTHY;
            });
    try (var driver = serve(health)) {
      assertThatThrownBy(() -> get(driver, "vol-1")).hasMessageStartingWith("DEADLINE_EXCEEDED");
      interrupted.await();
      assertThat(get(driver, "vol-2").hasVolumeHealth()).isTrue();
    }
  }

  @Test
  void aSourceHasTenSecondsByDefault() {
    var timeout = new AtomicReference<Duration>();
    HealthService health =
        HealthService.on(Runnable::run)
            .volumes(request -> {
              timeout.set(CurrentCall.get().orElseThrow().timeout());
              return HEALTHY;
            });
    try (var driver = serve(health)) {
      get(driver, "vol-1");
    }
    assertThat(timeout).hasValue(Duration.ofSeconds(10));
  }

  @Test
  @Timeout(600)
  void aSourceIsCalledAgainAfterACallThatNeverEnds() throws InterruptedException {
    var calls = new AtomicInteger();
    var end = new CountDownLatch(1);
    HealthService health =
        HealthService.on(threads, Duration.ofMillis(50))
            .volumes(request -> {
              if (calls.incrementAndGet() == 1) {
                // Ignores the interrupt, as a call to a dead file server does.
                Uninterruptibles.awaitUninterruptibly(end);
              }
              return HEALTHY;
            });
    try (var driver = serve(health)) {
      // Requests fail until the backoff after the hung call has ended.
      while (catchThrowable(() -> get(driver, "vol-1")) != null) {
        Thread.sleep(1);
      }
      assertThat(calls).hasValueGreaterThan(1);
    } finally {
      end.countDown();
    }
  }

  @Test
  void theSourceIsCalledAgainForEachRequest() {
    var calls = new AtomicInteger();
    HealthService health =
        HealthService.on(threads)
            .volumes(request -> {
              calls.incrementAndGet();
              return HEALTHY;
            });
    try (var driver = serve(health)) {
      get(driver, "vol-1");
      get(driver, "vol-1");
      assertThat(calls).hasValue(2);
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {RejectedExecutionException.class, OutOfMemoryError.class})
  void aCallFailsAloneIfThereIsNoThreadForIt(Class<? extends Throwable> failure) {
    var calls = new AtomicInteger();
    Executor busyAtFirst =
        task -> {
          if (calls.getAndIncrement() == 0) {
            if (failure == OutOfMemoryError.class) {
              throw new OutOfMemoryError("unable to create native thread");
            }
            throw new RejectedExecutionException();
          }
          task.run();
        };
    try (var driver = serve(HealthService.on(busyAtFirst).volumes(request -> HEALTHY))) {
      assertThatThrownBy(() -> get(driver, "vol-1"))
          .hasMessage("INTERNAL: the driver failed with " + failure.getName());
      assertThat(get(driver, "vol-1").hasVolumeHealth()).isTrue();
    }
  }

  @Test
  void invalidRequestsAreRejected() {
    HealthService health =
        HealthService.on(threads).volumes(r -> HEALTHY).nodeVolumes(r -> HEALTHY);
    try (var driver = serve(health)) {
      assertThatThrownBy(() -> get(driver, "")).hasMessage("INVALID_ARGUMENT: volume_id is empty");
    }
    try (var driver = new DriverServer(health.addTo(emptyNode()))) {
      var node = driver.node();
      var valid =
          NodeGetVolumeHealthRequest.newBuilder()
              .setVolumeId("vol-1")
              .setVolumePublishPath("/pods/1")
              .setStagingTargetPath("/staging/1")
              .build();
      assertThat(node.nodeGetVolumeHealth(valid).hasVolumeHealth()).isTrue();
      for (var relative :
          List.of(
              valid.toBuilder().setVolumePublishPath("pods/1").build(),
              valid.toBuilder().setStagingTargetPath("staging/1").build())) {
        assertThatThrownBy(() -> node.nodeGetVolumeHealth(relative))
            .hasMessage(
                "INVALID_ARGUMENT: volume_publish_path and staging_target_path must be absolute");
      }
    }
  }

  @Test
  void aRequestDoesNotPrintItsSecrets() {
    assertThat(new HealthRequest("vol-1", "/pods/1", "", Map.of("user", "s3cret")))
        .hasToString(
            "HealthRequest[volumeId=vol-1, volumePublishPath=/pods/1, stagingTargetPath=,"
                + " 1 secrets]");
  }

  private static DriverServer serve(HealthService health) {
    return new DriverServer(health.addTo(emptyController()));
  }

  /** Calls ControllerGetVolumeHealth, with the secret "s3cret" under the key "user". */
  @CanIgnoreReturnValue
  private static ControllerGetVolumeHealthResponse get(DriverServer driver, String volumeId) {
    return driver
        .controller()
        .controllerGetVolumeHealth(
            ControllerGetVolumeHealthRequest.newBuilder()
                .setVolumeId(volumeId)
                .putSecrets("user", "s3cret")
                .build());
  }

  private void assertFailure(HealthSource<Optional<VolumeHealthReport>> source, String message) {
    try (var driver = serve(HealthService.on(threads).volumes(source))) {
      assertThatThrownBy(() -> get(driver, "vol-1")).hasMessage(message);
    }
  }
}
