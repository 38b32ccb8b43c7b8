package io.github.csihealth.csi.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.common.hash.Hashing;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The secrets of a request are in nothing that leaves the driver, wherever a source puts them. */
@Isolated("It captures a logger that other tests use.")
class DriverSecretsTest {

  private static final String SECRET = "hunter-22x";
  private static final String PIN = "48213977";
  private static final Metadata.Key<String> TRAILER =
      Metadata.Key.of("detail", Metadata.ASCII_STRING_MARSHALLER);

  private final DriverLog log = new DriverLog();

  @AfterEach
  void stop() {
    log.close();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "user hunter-22x is locked",
        "hunter-22x",
        "Hunter22x",
        "48213977 is locked",
        "Locked"
      })
  void reportsHaveNone(String text) {
    var sick =
        VolumeHealthReport.of(
            new VolumeHealthCondition(DEGRADED, text, "first line\n" + text + "\nlast line"),
            new VolumeHealthCondition(DEGRADED, "Cut", "x".repeat(1019) + text),
            new VolumeHealthCondition(INACCESSIBLE, "Twice", SECRET),
            new VolumeHealthCondition(INACCESSIBLE, "Twice", "z"));
    var storage =
        StorageHealthReport.of(
            new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, text, text));
    HealthService health =
        HealthService.on(Runnable::run)
            .volumes(request -> Optional.of(sick))
            .list(request -> Map.of("vol-1", sick))
            .storage(request -> storage);
    try (var driver =
        new DriverServer(
            health.addTo(new ControllerGrpc.ControllerImplBase() {}.bindService()),
            health.addTo(new NodeGrpc.NodeImplBase() {}.bindService()))) {
      var controller = ControllerGrpc.newBlockingStub(driver.channel);

      assertHasNone(controller.controllerGetVolumeHealth(request()).toString());
      assertHasNone(
          controller
              .controllerListVolumeHealth(
                  ControllerListVolumeHealthRequest.newBuilder()
                      .putAllSecrets(request().getSecretsMap())
                      .build())
              .toString());
      assertHasNone(
          NodeGrpc.newBlockingStub(driver.channel)
              .nodeGetStorageHealth(
                  NodeGetStorageHealthRequest.newBuilder()
                      .putAllSecrets(request().getSecretsMap())
                      .build())
              .toString());
    }
    assertHasNone(log.lines.toString());
  }

  private static ControllerGetVolumeHealthRequest request() {
    return ControllerGetVolumeHealthRequest.newBuilder()
        .setVolumeId("vol-1")
        .putSecrets("password", SECRET + "\n")
        .putSecrets("pin", PIN)
        .build();
  }

  private static void assertHasNone(String text) {
    assertThat(text).isNotEmpty().doesNotContainIgnoringCase("hunter", PIN);
    for (String secret :
        List.of(SECRET, PIN, PIN + " is locked", "user " + SECRET + " is locked")) {
      String hash = Hashing.sha256().hashString(secret, StandardCharsets.UTF_8).toString();
      assertThat(text).doesNotContain(hash.substring(0, 8));
    }
  }

  @Test
  void aReasonWithoutASecretStays() {
    var sick =
        VolumeHealthReport.of(
            new VolumeHealthCondition(DEGRADED, "path-lost", "path 1"),
            new VolumeHealthCondition(DEGRADED, "NoLogin", "wrong password " + SECRET));
    HealthService health = HealthService.on(Runnable::run).volumes(request -> Optional.of(sick));
    try (var driver =
        new DriverServer(health.addTo(new ControllerGrpc.ControllerImplBase() {}.bindService()))) {
      assertThat(
              ControllerGrpc.newBlockingStub(driver.channel)
                  .controllerGetVolumeHealth(request())
                  .getVolumeHealth()
                  .getHealthStatusesList())
          .extracting(entry -> entry.getReason() + " " + entry.getMessage())
          .containsExactly("NoLogin wrong password ***", "pathLost_a678cfb7 path 1");
    }
  }

  @Test
  void aFailureLosesAPlainNameOnlyWhereItStandsAlone() {
    HealthService health =
        HealthService.on(Runnable::run)
            .volumes(
                request -> {
                  throw Status.UNAVAILABLE
                      .withDescription("UnderReplicated: replicated")
                      .asException();
                });
    var request = request().toBuilder().putSecrets("pool", "replicated").build();
    try (var driver =
        new DriverServer(health.addTo(new ControllerGrpc.ControllerImplBase() {}.bindService()))) {
      assertThatThrownBy(
              () ->
                  ControllerGrpc.newBlockingStub(driver.channel).controllerGetVolumeHealth(request))
          .hasMessage("UNAVAILABLE: UnderReplicated: ***");
    }
  }

  @Test
  void failuresHaveNone() {
    var trailers = new Metadata();
    trailers.put(TRAILER, SECRET);
    assertFailureHasNone(
        new IOException(SECRET), "INTERNAL: the driver failed with java.io.IOException");
    assertFailureHasNone(
        Status.UNAVAILABLE
            .withDescription("no login\nfor " + SECRET)
            .withCause(new IOException(SECRET))
            .asException(trailers),
        "UNAVAILABLE: no login\nfor ***");
    assertFailureHasNone(
        new IOException(
            SECRET, Status.NOT_FOUND.withDescription("no " + SECRET).asRuntimeException(trailers)),
        "NOT_FOUND: no ***");
  }

  private void assertFailureHasNone(Exception failure, String message) {
    var statuses = new ArrayList<Status>();
    HealthService health =
        HealthService.on(Runnable::run)
            .volumes(
                request -> {
                  throw failure;
                });
    var controller = health.addTo(new ControllerGrpc.ControllerImplBase() {}.bindService());
    try (var driver =
        new DriverServer(ServerInterceptors.intercept(controller, new Closed(statuses)))) {
      var thrown =
          catchThrowableOfType(
              StatusRuntimeException.class,
              () ->
                  ControllerGrpc.newBlockingStub(driver.channel)
                      .controllerGetVolumeHealth(request()));
      assertThat(thrown).hasMessage(message);
      assertThat(String.valueOf(thrown.getTrailers())).doesNotContain(SECRET);
    }
    assertHasNone(statuses.toString()); // As an interceptor may log them.
    assertHasNone(log.lines.toString());
  }

  private record Closed(List<Status> statuses) implements ServerInterceptor {
    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
        ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
      return next.startCall(
          new SimpleForwardingServerCall<>(call) {
            @Override
            public void close(Status status, Metadata trailers) {
              statuses.add(status);
              super.close(status, trailers);
            }
          },
          headers);
    }
  }
}
