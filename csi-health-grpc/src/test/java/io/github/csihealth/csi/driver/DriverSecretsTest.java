package io.github.csihealth.csi.driver;

import static io.github.csihealth.csi.driver.DriverServer.emptyController;
import static io.github.csihealth.csi.driver.DriverServer.emptyNode;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.common.hash.Hashing;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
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
import org.junit.jupiter.api.AutoClose;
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

  @AutoClose private final DriverLog log = new DriverLog();

  /** The driver uses each text as a reason and in messages. Only the last has no secret. */
  @ParameterizedTest
  @ValueSource(
      strings = {
        "user hunter-22x is locked",
        "hunter-22x",
        "Hunter22x",
        "48213977 is locked",
        "Locked"
      })
  void reportsRevealNoSecret(String text) {
    var faults =
        VolumeHealthReport.of(
            new VolumeHealthCondition(DEGRADED, text, "first line\n" + text + "\nlast line"),
            // The limit of 128 bytes falls into the text.
            new VolumeHealthCondition(DEGRADED, "Cut", "x".repeat(120) + text),
            // So does the model's limit of 1,024 bytes.
            new VolumeHealthCondition(DEGRADED, "CutByModel", "x".repeat(1019) + text),
            // These two have the same status and reason, so they cannot both be sent.
            new VolumeHealthCondition(INACCESSIBLE, "Duplicate", SECRET),
            new VolumeHealthCondition(INACCESSIBLE, "Duplicate", "no secret"));
    var storage =
        StorageHealthReport.of(
            new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, text, text));
    HealthService health =
        HealthService.on(Runnable::run)
            .volumes(request -> Optional.of(faults))
            .list(request -> Map.of("vol-1", faults))
            .storage(request -> storage);
    try (var driver =
        new DriverServer(health.addTo(emptyController()), health.addTo(emptyNode()))) {
      var controller = driver.controller();

      assertRevealsNoSecret(controller.controllerGetVolumeHealth(requestWithSecrets()).toString());
      assertRevealsNoSecret(
          controller
              .controllerListVolumeHealth(
                  ControllerListVolumeHealthRequest.newBuilder()
                      .putAllSecrets(requestWithSecrets().getSecretsMap())
                      .build())
              .toString());
      assertRevealsNoSecret(
          driver
              .node()
              .nodeGetStorageHealth(
                  NodeGetStorageHealthRequest.newBuilder()
                      .putAllSecrets(requestWithSecrets().getSecretsMap())
                      .build())
              .toString());
    }
    assertThat(log.lines).isNotEmpty().allSatisfy(line -> assertRevealsNoSecret(line));
  }

  private static ControllerGetVolumeHealthRequest requestWithSecrets() {
    return ControllerGetVolumeHealthRequest.newBuilder()
        .setVolumeId("vol-1")
        // A secret from a file may end with a newline, and must be found without it too.
        .putSecrets("password", SECRET + "\n")
        .putSecrets("pin", PIN)
        .build();
  }

  /**
   * Also looks for hashes, because a repaired reason ends with eight digits of the SHA-256 of the
   * original, from which a secret could be guessed.
   */
  private static void assertRevealsNoSecret(String text) {
    assertThat(text).isNotEmpty().doesNotContainIgnoringCase("hunter", PIN);
    for (String secret :
        List.of(SECRET, PIN, PIN + " is locked", "user " + SECRET + " is locked")) {
      String hash = Hashing.sha256().hashString(secret, StandardCharsets.UTF_8).toString();
      assertThat(text).doesNotContain(hash.substring(0, 8));
    }
  }

  @Test
  void aReasonWithoutASecretIsKeptOrRepairedButNotRedacted() {
    var faults =
        VolumeHealthReport.of(
            new VolumeHealthCondition(DEGRADED, "path-lost", "path 1"),
            new VolumeHealthCondition(DEGRADED, "NoLogin", "wrong password " + SECRET));
    HealthService health = HealthService.on(Runnable::run).volumes(request -> Optional.of(faults));
    try (var driver = new DriverServer(health.addTo(emptyController()))) {
      assertThat(
              driver
                  .controller()
                  .controllerGetVolumeHealth(requestWithSecrets())
                  .getVolumeHealth()
                  .getHealthStatusesList())
          .extracting(entry -> entry.getReason() + " " + entry.getMessage())
          // "path-lost" is no valid reason. Its repair ends with the start of its SHA-256.
          .containsExactly("NoLogin wrong password ***", "pathLost_a678cfb7 path 1");
    }
  }

  @Test
  void aSecretThatIsAnOrdinaryWordIsRedactedOnlyAsAWholeWord() {
    HealthService health =
        HealthService.on(Runnable::run)
            .volumes(request -> {
              throw Status.UNAVAILABLE.withDescription("UnderReplicated: replicated").asException();
            });
    // The key "pool" denotes a name, so its value is no credential.
    var request = requestWithSecrets().toBuilder().putSecrets("pool", "replicated").build();
    try (var driver = new DriverServer(health.addTo(emptyController()))) {
      assertThatThrownBy(() -> driver.controller().controllerGetVolumeHealth(request))
          .hasMessage("UNAVAILABLE: UnderReplicated: ***");
    }
  }

  @Test
  void failuresRevealNoSecret() {
    var trailers = new Metadata();
    trailers.put(TRAILER, SECRET);
    assertFailsWithoutSecrets(
        new IOException(SECRET), "INTERNAL: the driver failed with java.io.IOException");
    assertFailsWithoutSecrets(
        Status.UNAVAILABLE
            .withDescription("no login\nfor " + SECRET)
            .withCause(new IOException(SECRET))
            .asException(trailers),
        "UNAVAILABLE: no login\nfor ***");
    assertFailsWithoutSecrets(
        new IOException(
            SECRET, Status.NOT_FOUND.withDescription("no " + SECRET).asRuntimeException(trailers)),
        "NOT_FOUND: no ***");
  }

  private void assertFailsWithoutSecrets(Exception failure, String message) {
    var statuses = new ArrayList<Status>();
    HealthService health =
        HealthService.on(Runnable::run)
            .volumes(request -> {
              throw failure;
            });
    var controller = health.addTo(emptyController());
    try (var driver =
        new DriverServer(ServerInterceptors.intercept(controller, new StatusRecorder(statuses)))) {
      var thrown =
          catchThrowableOfType(
              StatusRuntimeException.class,
              () -> driver.controller().controllerGetVolumeHealth(requestWithSecrets()));
      assertThat(thrown).hasMessage(message);
      assertThat(String.valueOf(thrown.getTrailers())).doesNotContain(SECRET);
    }
    assertRevealsNoSecret(statuses.toString()); // As an interceptor may log them.
    assertThat(log.lines).isNotEmpty().allSatisfy(line -> assertRevealsNoSecret(line));
  }

  private record StatusRecorder(List<Status> statuses) implements ServerInterceptor {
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
