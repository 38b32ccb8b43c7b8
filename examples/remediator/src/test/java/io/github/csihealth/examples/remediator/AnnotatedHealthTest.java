package io.github.csihealth.examples.remediator;

import static io.github.csihealth.examples.remediator.RemediatorFixture.CONSENT;
import static io.github.csihealth.examples.remediator.RemediatorFixture.HOUR;
import static io.github.csihealth.examples.remediator.RemediatorFixture.SHORT_RESYNC;
import static io.github.csihealth.examples.remediator.RemediatorFixture.WITHOUT_HEARTBEAT;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The remediator also acts on health that is stored in the annotations of a PVC. */
@Timeout(600)
@Tag("slow")
class AnnotatedHealthTest {
  private static final String VSPHERE = "csi.vsphere.vmware.com";
  private static final Map<String, String> CONSENT_TO_DEGRADED =
      Map.of(
          Remediator.REPLACE_AFTER,
          "5m",
          Remediator.REPLACE_ON,
          "Degraded",
          Remediator.REPLACE_ONLY_COPY,
          "true");

  @AutoClose private final RemediatorFixture remediator = new RemediatorFixture();
  private final Database database = remediator.database();

  @Test
  void anAnnotationOfVsphereCountsAndDoesNotReachTheNextVolume() {
    new Database(remediator.client(), VSPHERE).start("db-0", CONSENT);
    database.annotate(
        "db-0",
        Map.of(
            "volumehealth.storage.kubernetes.io/health",
            "inaccessible",
            "volumehealth.storage.kubernetes.io/health-timestamp",
            DateTimeFormatter.ofPattern("EEE MMM ppd HH:mm:ss 'UTC' yyyy", Locale.ROOT)
                .format(Instant.now().minus(HOUR).atOffset(ZoneOffset.UTC))));
    assertIsReplacedCiting("VSPHERE", "--trust-without-heartbeat=" + VSPHERE);
  }

  @Test
  void anAnnotationOfThisLibraryCountsOnceAMonitorConfirmsIt() {
    remediator.server().setVolumeHealthEnabled(false);
    database.start("db-0", CONSENT);
    var health =
        new VolumeHealthStatus(
            List.of(new VolumeHealthCondition(INACCESSIBLE, "DiskFailure", "")),
            Instant.now().minus(HOUR));
    String uid = database.claim("db-0").getMetadata().getUid();
    database.annotate("db-0", HealthAnnotation.of(health, uid));
    remediator.start(
        SHORT_RESYNC,
        "--act",
        "--settle-time=0s",
        "--heartbeat-namespace=storage",
        WITHOUT_HEARTBEAT);
    database.runClusterUntil(() -> database.hasEventSaying("only with a trusted heartbeat"));

    var monitor = Monitor.withAnnotations(remediator.client(), Database.DRIVER, "storage");
    monitor.poll(Monitor.FAILED, database.volumeHandle("db-0"));
    remediator.awaitEventAttempts(3);
    monitor.poll(Monitor.FAILED, database.volumeHandle("db-0")); // It observes its own patch.
    remediator.awaitEvent("VolumeReplaced");
    assertWasReplacedCiting("ANNOTATION");
  }

  @Test
  void nodeReportsCountWithConsentToDegraded() {
    database.start("db-0", CONSENT_TO_DEGRADED);
    database.annotate("db-0", nodeReport("node-1", "unhealthy", HOUR));
    database.annotate("db-0", nodeReport("node-2", "unhealthy", HOUR));
    assertIsReplacedCiting("on the nodes [node-", WITHOUT_HEARTBEAT);
  }

  @Test
  void nodeReportsNeedConsentAndTimeAndAgreement() {
    database.start("without-consent", CONSENT);
    database.annotate("without-consent", nodeReport("node-1", "unhealthy", HOUR));
    database.start("too-early", CONSENT_TO_DEGRADED);
    database.annotate("too-early", nodeReport("node-1", "unhealthy", Duration.ZERO));
    database.start("works-on-node-2", CONSENT_TO_DEGRADED);
    database.annotate("works-on-node-2", nodeReport("node-1", "unhealthy", HOUR));
    database.annotate("works-on-node-2", nodeReport("node-2", "healthy", HOUR));
    // As a control, this PVC is replaced.
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    assertIsReplacedCiting("STATUS", WITHOUT_HEARTBEAT);
    assertThat(database.eventReasons()).containsOnlyOnce("ReplacingVolume");
  }

  @Test
  void nodeReportsOfOtherPvcsCanShowAnOutage() {
    database.start("db-0", CONSENT_TO_DEGRADED);
    database.annotate("db-0", nodeReport("node-1", "unhealthy", HOUR));
    database.start("db-1", CONSENT);
    database.annotate("db-1", nodeReport("node-1", "unhealthy", Duration.ZERO));
    remediator.startActing();
    remediator.awaitEventAttempts(3);
    assertThat(database.eventReasons()).containsExactly("NotReplacingVolume");
  }

  /**
   * Starts the remediator. It must replace the PVC of db-0, name this source of the health in its
   * Event, and copy no health annotation to the new PVC.
   */
  private void assertIsReplacedCiting(String source, String trustFlag) {
    var old = database.claim("db-0");
    remediator.start(SHORT_RESYNC, "--act", "--settle-time=0s", trustFlag);
    remediator.awaitReplacementOf(old);
    assertWasReplacedCiting(source);
  }

  private void assertWasReplacedCiting(String source) {
    assertThat(database.claim("db-0").getMetadata().getAnnotations().keySet())
        .noneMatch(name -> name.contains("volumehealth") || name.contains("/health"));
    assertThat(remediator.client().v1().events().inAnyNamespace().list().getItems())
        .anyMatch(event ->
            event.getReason().equals("ReplacingVolume") && event.getMessage().contains(source));
  }

  /** Returns the annotation in which csi-addons stores a node's report of this age. */
  private static Map<String, String> nodeReport(String node, String state, Duration age) {
    return Map.of(
        "csiaddons.openshift.io/volumehealth.uid-of-" + node,
        "{\"state\": \"%s\", \"since\": \"%s\", \"lastChecked\": \"%s\", \"node\": \"%s\"}"
            .formatted(state, Instant.now().minus(age), Instant.now(), node));
  }
}
