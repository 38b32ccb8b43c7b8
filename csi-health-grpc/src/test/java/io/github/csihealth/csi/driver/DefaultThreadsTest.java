package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The threads of a {@link HealthService} that gets no executor. */
class DefaultThreadsTest {
  private static final Duration NEVER = Duration.ofDays(1);

  private final CountDownLatch endOfTest = new CountDownLatch(1);

  @AfterEach
  void releaseHungCalls() {
    endOfTest.countDown();
  }

  @Test
  void hungCallsDelayNoOtherVolume() throws Exception {
    var hanging = new CountDownLatch(100);
    HealthService health =
        HealthService.of(NEVER)
            .volumes(request -> {
              if (request.volumeId().startsWith("hung-")) {
                hanging.countDown();
                Uninterruptibles.awaitUninterruptibly(endOfTest);
              }
              return Optional.of(HEALTHY);
            });
    try (var driver = new DriverServer(health.addTo(emptyController()))) {
      for (int i = 0; i < 100; i++) {
        var _ =
            ControllerGrpc.newFutureStub(driver.channel)
                .controllerGetVolumeHealth(request("hung-" + i));
      }
      hanging.await();

      var response = driver.controller().controllerGetVolumeHealth(request("working"));

      assertThat(response.getVolumeHealth().getVolumeId()).isEqualTo("working");
    }
  }

  @Test
  void aSourceRunsOnAPlatformDaemonWithTheClassesOfTheDriver() throws Exception {
    var driverClasses = new ClassLoader() {};
    var seen = new CompletableFuture<Thread>();
    HealthService health =
        serviceCreatedWith(driverClasses)
            .volumes(request -> {
              seen.complete(Thread.currentThread());
              return Optional.of(HEALTHY);
            });
    try (var driver = new DriverServer(health.addTo(emptyController()))) {
      var _ =
          ControllerGrpc.newFutureStub(driver.channel).controllerGetVolumeHealth(request("vol-1"));

      Thread thread = seen.get();

      assertThat(thread.isDaemon()).isTrue();
      assertThat(thread.isVirtual()).isFalse();
      assertThat(thread.getContextClassLoader()).isSameAs(driverClasses);
    }
  }

  @Test
  void aHungCallTimesOut() {
    HealthService health =
        HealthService.of(Duration.ofMillis(1))
            .volumes(request -> {
              Uninterruptibles.awaitUninterruptibly(endOfTest);
              return Optional.of(HEALTHY);
            });
    try (var driver = new DriverServer(health.addTo(emptyController()))) {
      assertThatThrownBy(() -> driver.controller().controllerGetVolumeHealth(request("vol-1")))
          .hasMessage("DEADLINE_EXCEEDED: the driver's health check timed out");
    }
  }

  private static HealthService serviceCreatedWith(ClassLoader classes) {
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(classes);
    try {
      return HealthService.of();
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  private static ControllerGetVolumeHealthRequest request(String volumeId) {
    return ControllerGetVolumeHealthRequest.newBuilder().setVolumeId(volumeId).build();
  }
}
