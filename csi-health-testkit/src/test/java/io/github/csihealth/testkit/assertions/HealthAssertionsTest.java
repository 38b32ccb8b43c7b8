package io.github.csihealth.testkit.assertions;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.ClaimHealthWriter;
import io.github.csihealth.reconcile.Plan;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

class HealthAssertionsTest {

  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
  private static final VolumeHealthCondition LOST =
      new VolumeHealthCondition(INACCESSIBLE, "VolumeNotFound", "100% gone");
  private static final VolumeHealthStatus STATUS = new VolumeHealthStatus(List.of(LOST), START);
  private static final VolumeHealthReport REPORT = VolumeHealthReport.of(LOST);
  private static final VolumeHealth HEALTHY = VolumeHealth.newBuilder().setVolumeId("v").build();

  @Test
  void inheritedAssertionsShowTheTimeOfAStorageCondition() {
    var reported = new StorageHealthCondition(STORAGE_DEGRADED, "PathLost", "1 of 2");
    var stored = reported.since(START);
    var status = new StorageHealthStatus(List.of(stored), false, null);
    var node = new CsiNode("node", Set.of("disk"), Map.of("disk", status), List.of());
    String time = "PathLost since " + START;

    fails(() -> assertThat(stored).isEqualTo(reported), time);
    fails(() -> assertThat(reported).isIn(List.of(stored)), time);
    fails(
        () -> assertThat(status).returns(List.of(reported), StorageHealthStatus::conditions), time);
    fails(() -> assertThat(node).returns(reported, unused -> stored), time);
  }

  @Test
  void failuresDistinguishConditionsWithSimilarTexts() {
    var access =
        new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "", AccessMode.UNKNOWN, null, null);
    var volume =
        new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "", null, VolumeMode.UNKNOWN, null);
    fails(
        () -> assertThat(StorageHealthReport.of(access)).hasExactlyConditions(List.of(volume)),
        "missing: StorageDegraded/Slow volumeMode=Unknown",
        "unexpected: StorageDegraded/Slow accessMode=Unknown");
    fails(
        () -> assertThat(LOST.with("Slow: disk", "")).isEqualTo(LOST.with("Slow", "disk")),
        "Inaccessible/\"Slow: disk\"",
        "Inaccessible/Slow: disk");
  }

  @Test
  void failuresShowTheConditionsOfUnknownReports() {
    // The problems of a report quote only the start of a long message.
    String start = "m".repeat(600);
    var one = VolumeHealthReport.of(new VolumeHealthCondition(UNKNOWN, "Odd", start + "one"));
    var other = VolumeHealthReport.of(new VolumeHealthCondition(UNKNOWN, "Odd", start + "two"));

    fails(() -> assertThat(one).isEqualTo(other), "mone", "mtwo");
  }

  @Test
  void failuresShowWhatIsExpectedAndWhatIsStored() {
    var claim = new Claim("shop", "data", "uid", "1", "pv", true, STATUS, List.of());
    assertThat(claim)
        .isUnhealthy()
        .hasNoProblems()
        .hasCondition(INACCESSIBLE, "VolumeNotFound")
        .since(START.plusMillis(5))
        .withMessage("100% gone")
        .doesNotHaveCondition(DEGRADED, "VolumeNotFound")
        .hasExactlyConditions(List.of(LOST));
    fails(() -> assertThat(claim).as("poll").isHealthy(), "[poll]", "shop/data", LOST.toString());
    fails(() -> assertThat(claim).isUnknown(), "UNKNOWN", "UNHEALTHY");
    fails(
        () -> assertThat(claim).hasCondition(DEGRADED, "VolumeNotFound"),
        "DEGRADED/",
        "Inaccessible/");
    fails(
        () -> assertThat(claim).doesNotHaveCondition(INACCESSIBLE, "VolumeNotFound"),
        "not to have");
    fails(
        () -> assertThat(claim).hasCondition(INACCESSIBLE, "VolumeNotFound").since(Instant.EPOCH),
        "since 1970",
        "since 2026");
    fails(() -> assertThat(STATUS).since(Instant.EPOCH), "1970", "2026");
    var other = LOST.with("VolumeNotFound", "deleted");
    fails(
        () -> assertThat(REPORT).hasExactlyConditions(List.of(other)),
        "missing: " + other,
        "unexpected: " + LOST);
    fails(() -> assertThat((Claim) null).isHealthy(), "not to be null");
  }

  @Test
  void conditionsAreNotAmbiguousWithComparables() {
    assertThat("a").isLessThan("b");
    assertThat(LOST).hasStatus(INACCESSIBLE).hasMessage("100% gone").isLessThan(LOST.with("Z", ""));
    assertThat(new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "")).hasReason("Slow");
    fails(() -> assertThat(LOST).hasStatus(DEGRADED), "<DEGRADED>", "<INACCESSIBLE>");
  }

  @Test
  void anotherStateReasonOrMessageFails() {
    fails(() -> assertThat(HEALTHY).isUnhealthy(), "to be UNHEALTHY");
    fails(() -> assertThat(STATUS).hasState(HealthState.NOT_REPORTED), "to be NOT_REPORTED");
    fails(() -> assertThat(STATUS).hasCondition(INACCESSIBLE, "Other"), "INACCESSIBLE/Other");
    fails(
        () -> assertThat(STATUS).hasCondition(INACCESSIBLE, "VolumeNotFound").withMessage("gone"),
        "with message \"gone\"");
    fails(() -> assertThat(LOST).hasReason("Volume"), "Volume", "VolumeNotFound");
    fails(() -> assertThat(LOST).hasMessage("gone"), "gone", "100% gone");
  }

  @Test
  void aPlanWithAnotherReasonDelayOrProblemFails() {
    var retry =
        new Plan(
            Optional.empty(),
            Optional.of(Duration.ofSeconds(1)),
            Optional.of("check RBAC"),
            Plan.Reason.FORBIDDEN);

    fails(() -> assertThat(retry).hasReason(Plan.Reason.WRITE), "WRITE", "FORBIDDEN");
    fails(() -> assertThat(retry).looksAgainAfter(Duration.ofSeconds(2)), "PT2S", "PT1S");
    fails(() -> assertThat(retry).hasNoProblem(), "check RBAC");
    fails(() -> assertThat(retry).hasProblemContaining("quota"), "quota", "check RBAC");
  }

  @Test
  void unknownUnreadableAndAbsentHealthIsNotHealthy() {
    String unreadable = "{\"status\": 7}";
    var unrecognized =
        HEALTHY.toBuilder().addHealthStatuses(FakeDriver.entry(99, "New", "")).build();
    for (HealthAssert<?, ?, ?> unknown :
        List.<HealthAssert<?, ?, ?>>of(
            assertThat(VolumeHealthReport.UNKNOWN),
            assertThat(StorageHealthReport.UNKNOWN),
            assertThat(
                VolumeHealthStatus.ABSENT.with(new VolumeHealthCondition(UNKNOWN, "New", ""))),
            assertThat(Claim.parse(unreadable)),
            assertThat(Claim.parse("{\"kind\": \"Status\"}")),
            assertThat(unrecognized),
            assertThat(ControllerGetVolumeHealthResponse.getDefaultInstance()),
            assertThat(NodeGetVolumeHealthResponse.getDefaultInstance()),
            assertThat(
                NodeGetStorageHealthResponse.newBuilder()
                    .addBackendHealth(StorageBackendHealth.getDefaultInstance())
                    .build()))) {
      unknown.isUnknown();
      fails(unknown::isHealthy, "UNKNOWN");
      fails(() -> unknown.hasExactlyConditions(List.of()), "UNKNOWN");
    }
    fails(() -> assertThat(unrecognized).doesNotHaveCondition(DEGRADED, "Slow"), "to be known");
    fails(() -> assertThat(Pod.parse(unreadable)).isHealthy(), "not an object");
    fails(() -> assertThat(CsiNode.parse(unreadable)).isHealthy(), "not an object");
    assertThat(VolumeHealthStatus.ABSENT).isHealthy().hasState(HealthState.NOT_REPORTED);
  }

  @Test
  void responsesAreNotRepaired() {
    var health =
        HEALTHY.toBuilder()
            .addHealthStatuses(FakeDriver.entry(1, "disk slow", ""))
            .addHealthStatuses(FakeDriver.entry(99, "New", ""))
            .build();
    assertThat(health).hasCondition(DEGRADED, "disk slow").hasCondition(UNKNOWN, "New");
    fails(() -> assertThat(health).hasNoProblems(), "invalid reason");
  }

  @Test
  void aPageIsHealthyOnlyIfItIsTheLastAndEachEntryIs() {
    var page = ControllerListVolumeHealthResponse.newBuilder().addEntries(HEALTHY).build();
    assertThat(page).isHealthy().healthOf("v").isHealthy();
    fails(() -> assertThat(page).healthOf("typo"), "typo", "[v]");
    fails(() -> assertThat(page.toBuilder().setNextToken("2").build()).isHealthy(), "more pages");
    var repeated = page.toBuilder().addEntries(0, HealthMapping.toMessage("v", REPORT)).build();
    fails(() -> assertThat(repeated).isHealthy(), "v: UNHEALTHY");
  }

  @Test
  void podsAndCsiNodesHaveHealthByName() {
    var pod =
        new Pod(
            "shop",
            "web",
            "uid",
            Map.of("data", STATUS),
            List.of(),
            "node",
            List.of(new Pod.Volume("logs", "logs", false, "")));
    assertThat(pod).healthOf("logs").isHealthy();
    fails(() -> assertThat(pod).healthOf("data").isHealthy(), "[data]", LOST.toString());

    var block =
        new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "raw", null, VolumeMode.BLOCK, START);
    var status =
        new StorageHealthStatus(
            List.of(block, new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "all")));
    var node = new CsiNode("node", Set.of("a", "b"), Map.of("a", status), List.of());
    assertThat(node).healthOf("b").isHealthy();
    assertThat(node)
        .healthOf("a")
        .hasCondition(STORAGE_DEGRADED, "Slow")
        .since(START)
        .withMessage("raw");
    fails(
        () ->
            assertThat(status)
                .hasCondition(STORAGE_DEGRADED, "Slow")
                .withMessage("all")
                .since(START),
        "Slow Block since 2026");
  }

  @Test
  void plansShowTheirPatch() {
    Plan plan = plan(REPORT);
    assertThat(plan)
        .hasReason(Plan.Reason.WRITE)
        .hasNoProblem()
        .writes()
        .hasCondition(INACCESSIBLE, "VolumeNotFound")
        .since(START);
    fails(() -> assertThat(plan).writesNothing(), "WRITE", "100% gone");
    fails(() -> assertThat(plan).looksAgainAfter(Duration.ZERO), "PT0S");
    fails(() -> assertThat(plan).hasProblemContaining("RBAC"), "RBAC");
    assertThat(plan(VolumeHealthReport.UNKNOWN)).writes().isUnknown();

    var retry =
        new Plan(
            Optional.empty(),
            Optional.of(Duration.ofSeconds(1)),
            Optional.of("check RBAC"),
            Plan.Reason.FORBIDDEN);
    assertThat(retry)
        .writesNothing()
        .looksAgainAfter(Duration.ofSeconds(1))
        .hasProblemContaining("RBAC");
    fails(() -> assertThat(retry).writes(), "FORBIDDEN", "PT1S", "check RBAC");
  }

  private static Plan plan(VolumeHealthReport report) {
    try (var server = InMemoryApiServer.start()) {
      server.boundClaim("shop", "data", "disk.example.com", "v");
      return ClaimHealthWriter.forDriver("disk.example.com")
          .withExplicitHealth()
          .plan(
              server.claim("shop", "data"),
              PersistentVolume.parse(server.list("persistentvolumes").get(0)),
              Map.of("v", report),
              START);
    }
  }

  private static void fails(ThrowingCallable assertion, String... parts) {
    assertThatThrownBy(assertion).isInstanceOf(AssertionError.class).hasMessageContainingAll(parts);
  }

  @Test
  void aFailureThatLooksWrongSaysWhatToCallInstead() {
    var busy = new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Busy", "");
    var storage = StorageHealthStatus.ABSENT.with(busy.since(Instant.EPOCH));
    var partial =
        VolumeHealthReport.combine(
            List.of(
                VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", "")),
                VolumeHealthReport.UNKNOWN));

    assertThatThrownBy(() -> assertThat(storage).since(Instant.EPOCH))
        .hasMessageEndingWith("Call hasCondition(status, reason).since(time)");
    assertThatThrownBy(() -> assertThat(partial).isUnknown())
        .hasMessageEndingWith("assertThat(report.isUnknown()).isTrue()");
  }
}
