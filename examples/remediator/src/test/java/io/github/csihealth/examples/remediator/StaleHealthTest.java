package io.github.csihealth.examples.remediator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.runtime.VolumeReplacer;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(600)
@Isolated("It captures the standard error stream.")
@Tag("slow")
class StaleHealthTest {

  private static final Duration HOUR = Duration.ofHours(1);
  private static final String DEFAULT = "--act --settle-time=0s";
  private static final String TRUSTING =
      DEFAULT + " --heartbeat-namespace=storage --heartbeat-namespace=other";
  private static final String REQUIRING = TRUSTING + " --require-heartbeat";
  private static final Predicate<ApiRequest> LIST_LEASES =
      ApiRequest.matching("list", "leases", "");
  private static final String STALE = "health is stale";

  private final InMemoryApiServer server =
      InMemoryApiServer.start(() -> Instant.now().minus(Duration.ofDays(1)));
  private final KubernetesClient client = RunningRemediator.clientOf(server);
  private final Database database = new Database(client);
  private RunningRemediator operator;
  private Monitor monitor;
  private String handle;

  @BeforeEach
  void failVolume() {
    database.start("db-0", Map.of(Remediator.REPLACE_AFTER, "5m"));
    database.failDisk("db-0", HOUR);
    monitor = new Monitor(client, "storage", Duration.ZERO);
    handle = database.volumeHandle("db-0");
  }

  @AfterEach
  void stop() {
    operator.stop();
    client.close();
    server.close();
  }

  @Test
  void aDeadMonitorBlocksUntilItIsBackWithoutWaitingForTheResync() throws Exception {
    new Monitor(client, "storage", HOUR).poll(Monitor.FAILED, handle);
    start(DEFAULT, HOUR);
    expectBlocked(STALE);
    monitor.poll(Monitor.FAILED, handle);
    expectDeletion();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aMonitorThatJustDiedBlocksBeforeItsLeaseExpires(boolean isRequired) throws Exception {
    monitor.poll(Monitor.FAILED, handle);
    start(isRequired ? REQUIRING : DEFAULT);
    expectBlocked("next heartbeat");
    monitor.poll(Monitor.FAILED, handle);
    expectDeletion();
  }

  @Test
  void aRejectedRecoveryBlocks() throws Exception {
    monitor.poll(Monitor.FAILED, handle);
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("patch", "persistentvolumeclaims", "status"),
        Fault.status(422, "Invalid"));
    monitor.poll(VolumeHealthReport.HEALTHY, handle);
    start(REQUIRING);
    expectBlocked(STALE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTenantCannotVouchForADeadMonitor(boolean hasTrustedNamespace) throws Exception {
    new Monitor(client, "storage", HOUR).poll(Monitor.FAILED, handle);
    new Monitor(client, "shop", Duration.ZERO).poll(Monitor.FAILED, handle);
    start(hasTrustedNamespace ? TRUSTING : DEFAULT);
    expectBlocked(STALE);
  }

  @Test
  void withoutATrustedHeartbeatItActsAndATenantCannotBlock() throws Exception {
    new Monitor(client, "shop", HOUR).poll(Monitor.FAILED, handle);
    start(TRUSTING);
    expectDeletion();
  }

  @Test
  void aRequiredHeartbeatMustComeFromATrustedNamespace() throws Exception {
    new Monitor(client, "shop", Duration.ZERO).poll(Monitor.FAILED, handle);
    start(REQUIRING);
    expectBlocked("--require-heartbeat");
    monitor.poll(Monitor.FAILED, handle);
    expectDeletion();
  }

  @Test
  void missingRbacIsOneWarning() throws Exception {
    server.failNext(Integer.MAX_VALUE, LIST_LEASES, Fault.status(403, "Forbidden"));
    var log = new ByteArrayOutputStream();
    PrintStream stderr = System.err;
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      start(DEFAULT);
      expectDeletion();
    } finally {
      System.setErr(stderr);
    }
    assertThat(log.toString(UTF_8)).containsOnlyOnce("no permission to list Leases");
  }

  @Test
  void missingRbacBlocksIfAHeartbeatIsRequired() throws Exception {
    monitor.poll(Monitor.FAILED, handle);
    server.failNext(Integer.MAX_VALUE, LIST_LEASES, Fault.status(403, "Forbidden"));
    start(REQUIRING);
    expectBlocked("RBAC");
  }

  @ParameterizedTest
  @ValueSource(ints = {404, 500})
  void unreadableLeasesBlock(int code) throws Exception {
    server.failNext(Integer.MAX_VALUE, LIST_LEASES, Fault.status(code, "Failed"));
    start(DEFAULT);
    expectBlocked("cannot be read");
  }

  @Test
  void aChangeOfThePvcOnlyDelaysAReplacementInProgress() throws Exception {
    monitor.poll(Monitor.FAILED, handle);
    try (var health = Flags.parse().watcher(client).start()) {
      var safe = new Decision(Decision.Reason.SAFE, "", Optional.empty());
      VolumeReplacer.on(health).reconcile("shop", "data-db-0", () -> safe);
    }
    database.annotate("db-0", Map.of("team", "shop"));
    start(REQUIRING);
    expectBlocked(STALE);
    monitor.poll(Monitor.FAILED, handle);
    expectDeletion();
    assertThat(database.events()).doesNotContain("KeepingVolume", "ReplacingVolume");
  }

  private void start(String flags) {
    start(flags, Duration.ofMillis(20));
  }

  private void start(String flags, Duration pause) {
    operator = RunningRemediator.start(server, pause, flags.split(" "));
  }

  private void expectBlocked(String message) throws InterruptedException {
    database.await(() -> database.hasEvent(message) || database.events().contains("DeletingClaim"));
    // Any heartbeat expires while the test waits, so "stale" must not follow another reason.
    assertThat(database.hasEvent("next heartbeat")).isEqualTo(message.equals("next heartbeat"));
    long attempts = server.requestCount("create", "events", "");
    database.await(() -> server.requestCount("create", "events", "") > attempts);
    assertThat(database.events())
        .doesNotContain("ReplacingVolume", "DeletingClaim", "KeepingVolume");
  }

  private void expectDeletion() throws InterruptedException {
    database.await(() -> database.events().contains("VolumeReplaced"));
  }
}
