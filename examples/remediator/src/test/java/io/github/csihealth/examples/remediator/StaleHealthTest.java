package io.github.csihealth.examples.remediator;

import static io.github.csihealth.examples.remediator.RemediatorFixture.CONSENT;
import static io.github.csihealth.examples.remediator.RemediatorFixture.HOUR;
import static io.github.csihealth.examples.remediator.RemediatorFixture.SHORT_RESYNC;
import static io.github.csihealth.examples.remediator.RemediatorFixture.WITHOUT_HEARTBEAT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.VolumeReplacer;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The remediator replaces no volume while its monitor's heartbeat shows the health to be stale. */
@Timeout(600)
@Isolated("It captures the standard error stream.")
@Tag("slow")
class StaleHealthTest {

  private static final String TRUSTING_DRIVER = "--act --settle-time=0s " + WITHOUT_HEARTBEAT;
  private static final String REQUIRING_HEARTBEAT =
      "--act --settle-time=0s --heartbeat-namespace=storage --heartbeat-namespace=other";
  private static final String TRUSTING_STORAGE_AND_DRIVER =
      REQUIRING_HEARTBEAT + " " + WITHOUT_HEARTBEAT;
  private static final Predicate<ApiRequest> LIST_LEASES =
      ApiRequest.matching("list", "leases", "");

  // Texts in the Events of a blocked replacement.
  private static final String STALE = "health is stale";
  private static final String AWAITS_HEARTBEAT = "next heartbeat";

  @AutoClose private final RemediatorFixture remediator = new RemediatorFixture();
  private final InMemoryApiServer server = remediator.server();
  private final Database database = remediator.database();
  private Monitor monitor;
  private String handle;

  @BeforeEach
  void failVolume() {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    monitor = liveMonitorIn("storage");
    handle = database.volumeHandle("db-0");
  }

  @Test
  void aDeadMonitorBlocksUntilItIsBackWithoutWaitingForTheResync() throws Exception {
    deadMonitorIn("storage").poll(Monitor.FAILED, handle);
    remediator.start(/* resync= */ HOUR, TRUSTING_DRIVER.split(" "));
    assertIsBlocked(STALE);
    monitor.poll(Monitor.FAILED, handle);
    remediator.awaitEvent("VolumeReplaced");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aMonitorThatJustDiedBlocksBeforeItsLeaseExpires(boolean isRequired) throws Exception {
    monitor.poll(Monitor.FAILED, handle);
    startWith(isRequired ? REQUIRING_HEARTBEAT : TRUSTING_DRIVER);
    assertIsBlocked(AWAITS_HEARTBEAT);
    monitor.poll(Monitor.FAILED, handle);
    remediator.awaitEvent("VolumeReplaced");
  }

  @Test
  void aRejectedRecoveryBlocks() throws Exception {
    monitor.poll(Monitor.FAILED, handle);
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("patch", "persistentvolumeclaims", "status"),
        Fault.status(422, "Invalid"));
    monitor.poll(VolumeHealthReport.HEALTHY, handle);
    startWith(REQUIRING_HEARTBEAT);
    assertIsBlocked(STALE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aTenantCannotVouchForADeadMonitor(boolean hasTrustedNamespace) throws Exception {
    deadMonitorIn("storage").poll(Monitor.FAILED, handle);
    liveMonitorIn("shop").poll(Monitor.FAILED, handle);
    startWith(hasTrustedNamespace ? TRUSTING_STORAGE_AND_DRIVER : TRUSTING_DRIVER);
    assertIsBlocked(STALE);
  }

  @Test
  void aTenantCannotBlockADriverThatNeedsNoHeartbeat() throws Exception {
    deadMonitorIn("shop").poll(Monitor.FAILED, handle);
    startWith(TRUSTING_STORAGE_AND_DRIVER);
    remediator.awaitEvent("VolumeReplaced");
  }

  @Test
  void aRequiredHeartbeatMustComeFromATrustedNamespace() throws Exception {
    liveMonitorIn("shop").poll(Monitor.FAILED, handle);
    startWith(REQUIRING_HEARTBEAT);
    assertIsBlocked("--trust-without-heartbeat");
    monitor.poll(Monitor.FAILED, handle);
    remediator.awaitEvent("VolumeReplaced");
  }

  @Test
  void missingRbacIsOneWarning() throws Exception {
    server.failNext(Integer.MAX_VALUE, LIST_LEASES, Fault.status(403, "Forbidden"));
    var log = new ByteArrayOutputStream();
    PrintStream stderr = System.err;
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      startWith(TRUSTING_DRIVER);
      remediator.awaitEvent("VolumeReplaced");
    } finally {
      System.setErr(stderr);
    }
    assertThat(log.toString(UTF_8)).containsOnlyOnce("no permission to list Leases");
  }

  @Test
  void missingRbacBlocksIfAHeartbeatIsRequired() throws Exception {
    monitor.poll(Monitor.FAILED, handle);
    server.failNext(Integer.MAX_VALUE, LIST_LEASES, Fault.status(403, "Forbidden"));
    startWith(REQUIRING_HEARTBEAT);
    assertIsBlocked("RBAC");
  }

  @ParameterizedTest
  @ValueSource(ints = {404, 500})
  void unreadableLeasesBlock(int code) throws Exception {
    server.failNext(Integer.MAX_VALUE, LIST_LEASES, Fault.status(code, "Failed"));
    startWith(TRUSTING_DRIVER);
    assertIsBlocked("cannot be read");
  }

  @Test
  void aChangeOfThePvcOnlyDelaysAReplacementInProgress() throws Exception {
    monitor.poll(Monitor.FAILED, handle);
    // Take the first step of a replacement.
    try (var health = Flags.parse().watcher(remediator.client()).start()) {
      var safe = new Decision(Decision.Reason.SAFE, "", Optional.empty());
      VolumeReplacer.on(health).reconcile("shop", "data-db-0", () -> safe);
    }
    database.annotate("db-0", Map.of("team", "shop"));
    startWith(REQUIRING_HEARTBEAT);
    assertIsBlocked(STALE);
    monitor.poll(Monitor.FAILED, handle);
    remediator.awaitEvent("VolumeReplaced");
    assertThat(database.eventReasons()).doesNotContain("KeepingVolume", "ReplacingVolume");
  }

  private Monitor liveMonitorIn(String namespace) {
    return new Monitor(remediator.client(), Database.DRIVER, namespace, Duration.ZERO);
  }

  /** Its polls happened an hour ago. */
  private Monitor deadMonitorIn(String namespace) {
    return new Monitor(remediator.client(), Database.DRIVER, namespace, HOUR);
  }

  private void startWith(String flags) {
    remediator.start(SHORT_RESYNC, flags.split(" "));
  }

  /** Waits for an Event with this text, and asserts that no replacement begins or continues. */
  private void assertIsBlocked(String message) {
    database.runClusterUntil(() ->
        database.hasEventSaying(message) || database.eventReasons().contains("DeletingClaim"));
    assertThat(database.hasEventSaying(message)).as(message).isTrue();
    // A heartbeat that expires during the wait above would also end in STALE. So check that the
    // remediator did not first take the heartbeat for live, unless the test expects just that.
    if (!message.equals(AWAITS_HEARTBEAT)) {
      assertThat(database.hasEventSaying(AWAITS_HEARTBEAT)).isFalse();
    }
    remediator.awaitEventAttempts(1);
    assertThat(database.eventReasons())
        .doesNotContain("ReplacingVolume", "DeletingClaim", "KeepingVolume");
  }
}
