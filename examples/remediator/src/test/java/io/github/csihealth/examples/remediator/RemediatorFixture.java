package io.github.csihealth.examples.remediator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Map;

/** The remediator, an in-memory API server, and the {@link Database}s on it. */
final class RemediatorFixture implements AutoCloseable {
  /**
   * The annotations by which the PVC of a single pod opts in to being replaced after five minutes.
   */
  static final Map<String, String> CONSENT =
      Map.of(Remediator.REPLACE_AFTER, "5m", Remediator.REPLACE_ONLY_COPY, "true");

  /** The flag for the tests that store the health themselves, and run no monitor. */
  static final String WITHOUT_HEARTBEAT = "--trust-without-heartbeat=" + Database.DRIVER;

  static final Duration HOUR = Duration.ofHours(1);
  static final Duration SHORT_RESYNC = Duration.ofMillis(20);

  /** PVCs are a day old, so that they can have been unhealthy for an hour. */
  private final InMemoryApiServer server =
      InMemoryApiServer.start(() -> Instant.now().minus(Duration.ofDays(1)));

  private final KubernetesClient client = Clients.withoutRetries(server);
  private final Database database = new Database(client);
  private RunningRemediator running;

  InMemoryApiServer server() {
    return server;
  }

  KubernetesClient client() {
    return client;
  }

  Database database() {
    return database;
  }

  void startActing() {
    start(SHORT_RESYNC, "--act", "--settle-time=0s", WITHOUT_HEARTBEAT);
  }

  void startActing(InstantSource clock) {
    running =
        RunningRemediator.start(
            Clients.withoutRetries(server),
            clock,
            SHORT_RESYNC,
            "--act",
            "--settle-time=0s",
            WITHOUT_HEARTBEAT);
  }

  void startDryRun() {
    start(SHORT_RESYNC, "--settle-time=0s");
  }

  void start(Duration resync, String... flags) {
    running = RunningRemediator.start(server, resync, flags);
  }

  void stop() {
    running.stop();
  }

  /**
   * Adds a database whose PVC causes an InvalidAnnotation Event at each reconciliation, so that
   * {@link #awaitEventAttempts} returns even if the remediator ignores all other PVCs.
   */
  void addPvcThatKeepsCausingEvents(String name) {
    database.start(name, Map.of(Remediator.REPLACE_AFTER, "soon"));
  }

  /**
   * Gives the remediator time to act, by running the cluster until it has tried to create this many
   * more Events. Each reconciliation of a PVC that cannot proceed makes such an attempt.
   */
  void awaitEventAttempts(int count) {
    long end = server.requestCount("create", "events", "") + count;
    database.runClusterUntil(() -> server.requestCount("create", "events", "") >= end);
  }

  /** Runs the cluster until there is an Event with this reason. */
  void awaitEvent(String reason) {
    database.runClusterUntil(() -> database.eventReasons().contains(reason));
  }

  void markPodReady(String name) {
    server.patchStatus(
        "pods",
        "shop",
        name,
        "{\"status\": {\"conditions\": [{\"type\": \"Ready\", \"status\": \"True\"}]}}");
  }

  /** Makes the PVC's PV look as if a replacement had begun. */
  void retainAndAnnotateVolume(PersistentVolumeClaim claim, Map<String, String> annotations) {
    var volume = database.volume(claim.getSpec().getVolumeName());
    volume.getMetadata().getAnnotations().putAll(annotations);
    volume.getSpec().setPersistentVolumeReclaimPolicy("Retain");
    client.resource(volume).update();
  }

  /** Runs the cluster until this PVC of db-0 is replaced, and asserts the steps and the result. */
  void awaitReplacementOf(PersistentVolumeClaim old) {
    awaitEvent("VolumeReplaced");
    String oldVolume = old.getSpec().getVolumeName();
    database.runClusterUntil(() -> !hasReplacementRecord(oldVolume));
    assertThat(database.eventReasons(old.getMetadata().getName()))
        .containsExactly(
            "ReplacingVolume", "DeletingClaim", "DeletingPod", "CreatingClaim", "VolumeReplaced");
    assertThat(database.hasPod("db-0")).isFalse();
    database.runClusterUntil(() -> database.volumeName("db-0") != null);
    var recreated = database.claim("db-0");
    assertThat(recreated.getSpec().getVolumeName()).isNotEqualTo(oldVolume);
    assertThat(recreated.getMetadata().getLabels()).isEqualTo(old.getMetadata().getLabels());
    assertThat(recreated.getMetadata().getAnnotations()).containsAllEntriesOf(CONSENT);
    assertThat(recreated.getSpec().getResources()).isEqualTo(old.getSpec().getResources());
    assertThat(database.reclaimPolicy(oldVolume)).isEqualTo("Retain");
  }

  boolean hasReplacementRecord(String volume) {
    return database.volume(volume).getMetadata().getAnnotations().containsKey(Remediator.CLAIM);
  }

  @Override
  public void close() {
    stop();
    client.close();
    server.close();
  }
}
