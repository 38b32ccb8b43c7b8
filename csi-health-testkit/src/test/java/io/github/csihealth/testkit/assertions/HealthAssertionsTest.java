package io.github.csihealth.testkit.assertions;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED_VALUE;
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
  private static final int UNDEFINED_STATUS = 99;

  private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");
  private static final VolumeHealthCondition LOST =
      new VolumeHealthCondition(INACCESSIBLE, "VolumeNotFound", "100% gone");
  private static final VolumeHealthStatus STATUS = new VolumeHealthStatus(List.of(LOST), START);
  private static final VolumeHealthReport REPORT = VolumeHealthReport.of(LOST);
  private static final VolumeHealth HEALTHY = VolumeHealth.newBuilder().setVolumeId("v").build();
  private static final Claim CLAIM =
      new Claim(
          "shop", "data", "uid", "1", "pv", /* isBound= */ true, STATUS, /* problems= */ List.of());
  private static final Plan RETRY =
      new Plan(
          /* write= */ Optional.empty(),
          /* lookAgain= */ Optional.of(Duration.ofSeconds(1)),
          /* problem= */ Optional.of("check RBAC"),
          Plan.Reason.FORBIDDEN);

  @Test
  void inheritedAssertionsShowTheTimeOfAStorageCondition() {
    var reported = new StorageHealthCondition(STORAGE_DEGRADED, "PathLost", "1 of 2");
    var stored = reported.since(START);
    var status =
        new StorageHealthStatus(
            List.of(stored), /* isReportedHealthy= */ false, /* healthySince= */ null);
    var node =
        new CsiNode("node", Set.of("disk"), Map.of("disk", status), /* problems= */ List.of());
    String time = "PathLost since " + START;

    assertFailsWith(() -> assertThat(stored).isEqualTo(reported), time);
    assertFailsWith(() -> assertThat(reported).isIn(List.of(stored)), time);
    assertFailsWith(
        () -> assertThat(status).returns(List.of(reported), StorageHealthStatus::conditions), time);
    // Only how the assertion of a CsiNode prints a condition matters, so the node is not read.
    assertFailsWith(() -> assertThat(node).returns(reported, unused -> stored), time);
  }

  @Test
  void failuresDistinguishConditionsWithSimilarTexts() {
    var withAccessMode =
        new StorageHealthCondition(
            STORAGE_DEGRADED,
            "Slow",
            "",
            AccessMode.UNKNOWN,
            /* volumeMode= */ null,
            /* lastTransitionTime= */ null);
    var withVolumeMode =
        new StorageHealthCondition(
            STORAGE_DEGRADED,
            "Slow",
            "",
            /* accessMode= */ null,
            VolumeMode.UNKNOWN,
            /* lastTransitionTime= */ null);
    assertFailsWith(
        () ->
            assertThat(StorageHealthReport.of(withAccessMode))
                .hasExactlyConditions(List.of(withVolumeMode)),
        "missing: StorageDegraded/Slow volumeMode=Unknown",
        "unexpected: StorageDegraded/Slow accessMode=Unknown");
    assertFailsWith(
        () -> assertThat(LOST.with("Slow: disk", "")).isEqualTo(LOST.with("Slow", "disk")),
        "Inaccessible/\"Slow: disk\"",
        "Inaccessible/Slow: disk");
  }

  @Test
  void failuresShowTheConditionsOfUnknownReports() {
    // The problems of a report quote only the start of a long message, so only the conditions
    // show the ends of these.
    String start = "m".repeat(600);
    var one = VolumeHealthReport.of(new VolumeHealthCondition(UNKNOWN, "Odd", start + ": one"));
    var other = VolumeHealthReport.of(new VolumeHealthCondition(UNKNOWN, "Odd", start + ": two"));

    assertFailsWith(() -> assertThat(one).isEqualTo(other), "m: one", "m: two");
  }

  @Test
  void assertionsThatHoldCanBeChained() {
    assertThat(CLAIM)
        .isUnhealthy()
        .hasNoProblems()
        .hasCondition(INACCESSIBLE, "VolumeNotFound")
        .since(START.plusMillis(5)) // Kubernetes stores whole seconds.
        .withMessage("100% gone")
        .doesNotHaveCondition(DEGRADED, "VolumeNotFound")
        .hasExactlyConditions(List.of(LOST));
  }

  @Test
  void aWrongStateShowsThePvcAndItsHealth() {
    assertFailsWith(
        () -> assertThat(CLAIM).as("poll").isHealthy(), "[poll]", "shop/data", LOST.toString());
    assertFailsWith(() -> assertThat(CLAIM).isUnknown(), "UNKNOWN", "UNHEALTHY");
  }

  @Test
  void aMissingOrUnexpectedConditionIsNamed() {
    assertFailsWith(
        () -> assertThat(CLAIM).hasCondition(DEGRADED, "VolumeNotFound"),
        "DEGRADED/",
        "Inaccessible/");
    assertFailsWith(
        () -> assertThat(CLAIM).doesNotHaveCondition(INACCESSIBLE, "VolumeNotFound"),
        "not to have");
  }

  @Test
  void aWrongTimeShowsBothTimes() {
    assertFailsWith(
        () -> assertThat(CLAIM).hasCondition(INACCESSIBLE, "VolumeNotFound").since(Instant.EPOCH),
        "since 1970",
        "since 2026");
    assertFailsWith(() -> assertThat(STATUS).since(Instant.EPOCH), "1970", "2026");
  }

  @Test
  void otherConditionsAreShownAsMissingAndUnexpected() {
    var other = LOST.with("VolumeNotFound", "deleted");
    assertFailsWith(
        () -> assertThat(REPORT).hasExactlyConditions(List.of(other)),
        "missing: " + other,
        "unexpected: " + LOST);
  }

  @Test
  void aNullPvcFails() {
    assertFailsWith(() -> assertThat((Claim) null).isHealthy(), "not to be null");
  }

  @Test
  void conditionsAreNotAmbiguousWithComparables() {
    assertThat("a").isLessThan("b"); // This compiles although both assertThat are imported.
    assertThat(LOST).hasStatus(INACCESSIBLE).hasMessage("100% gone").isLessThan(LOST.with("Z", ""));
    assertThat(new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "")).hasReason("Slow");
    assertFailsWith(() -> assertThat(LOST).hasStatus(DEGRADED), "<DEGRADED>", "<INACCESSIBLE>");
  }

  @Test
  void anotherStateReasonOrMessageFails() {
    assertFailsWith(() -> assertThat(HEALTHY).isUnhealthy(), "to be UNHEALTHY");
    assertFailsWith(
        () -> assertThat(STATUS).hasState(HealthState.NOT_REPORTED), "to be NOT_REPORTED");
    assertFailsWith(
        () -> assertThat(STATUS).hasCondition(INACCESSIBLE, "Other"), "INACCESSIBLE/Other");
    assertFailsWith(
        () -> assertThat(STATUS).hasCondition(INACCESSIBLE, "VolumeNotFound").withMessage("gone"),
        "with message \"gone\"");
    assertFailsWith(() -> assertThat(LOST).hasReason("Volume"), "Volume", "VolumeNotFound");
    assertFailsWith(() -> assertThat(LOST).hasMessage("gone"), "gone", "100% gone");
  }

  @Test
  void aPlanWithAnotherReasonDelayOrProblemFails() {
    assertFailsWith(() -> assertThat(RETRY).hasReason(Plan.Reason.WRITE), "WRITE", "FORBIDDEN");
    assertFailsWith(() -> assertThat(RETRY).looksAgainAfter(Duration.ofSeconds(2)), "PT2S", "PT1S");
    assertFailsWith(() -> assertThat(RETRY).hasNoProblem(), "check RBAC");
    assertFailsWith(() -> assertThat(RETRY).hasProblemContaining("quota"), "quota", "check RBAC");
  }

  @Test
  void unknownAndUnreadableHealthIsNotHealthy() {
    String unreadable = "{\"status\": 7}";
    var unrecognized =
        HEALTHY.toBuilder()
            .addHealthStatuses(FakeDriver.entry(UNDEFINED_STATUS, "New", ""))
            .build();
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
      assertFailsWith(unknown::isHealthy, "UNKNOWN");
      assertFailsWith(() -> unknown.hasExactlyConditions(List.of()), "UNKNOWN");
    }
    assertFailsWith(
        () -> assertThat(unrecognized).doesNotHaveCondition(DEGRADED, "Slow"), "to be known");
    assertFailsWith(() -> assertThat(Pod.parse(unreadable)).isHealthy(), "not an object");
    assertFailsWith(() -> assertThat(CsiNode.parse(unreadable)).isHealthy(), "not an object");
  }

  @Test
  void absentHealthIsHealthy() {
    assertThat(VolumeHealthStatus.ABSENT).isHealthy().hasState(HealthState.NOT_REPORTED);
  }

  @Test
  void responsesAreNotRepaired() {
    var health =
        HEALTHY.toBuilder()
            .addHealthStatuses(FakeDriver.entry(DEGRADED_VALUE, "disk slow", ""))
            .addHealthStatuses(FakeDriver.entry(UNDEFINED_STATUS, "New", ""))
            .build();
    assertThat(health).hasCondition(DEGRADED, "disk slow").hasCondition(UNKNOWN, "New");
    assertFailsWith(() -> assertThat(health).hasNoProblems(), "invalid reason");
  }

  @Test
  void aFaultThatAResponseOnlyRepeatsCountsAsItWasSent() {
    VolumeHealth repeated =
        FakeDriver.health(
            "v",
            FakeDriver.entry(DEGRADED_VALUE, "Slow", ""),
            FakeDriver.entry(/* status= */ 0, "LastKnownHealth", ""),
            FakeDriver.entry(/* status= */ 0, "HealthUnknown", ""));

    assertThat(repeated).isUnhealthy().hasCondition(DEGRADED, "Slow");
  }

  @Test
  void aPageIsHealthyOnlyIfItIsTheLastAndEachEntryIs() {
    var page = ControllerListVolumeHealthResponse.newBuilder().addEntries(HEALTHY).build();
    assertThat(page).isHealthy().healthOf("v").isHealthy();
    assertFailsWith(() -> assertThat(page).healthOf("typo"), "typo", "[v]");
    assertFailsWith(
        () -> assertThat(page.toBuilder().setNextToken("2").build()).isHealthy(), "more pages");
    // The volume "v" is listed twice: first with a fault, and then as healthy.
    var repeated = page.toBuilder().addEntries(0, HealthMapping.toMessage("v", REPORT)).build();
    assertFailsWith(() -> assertThat(repeated).isHealthy(), "v: UNHEALTHY");
  }

  @Test
  void aPodHasHealthByVolume() {
    var pod =
        new Pod(
            "shop",
            "web",
            "uid",
            Map.of("data", STATUS),
            /* problems= */ List.of(),
            "node",
            List.of(
                new Pod.Volume(
                    "logs",
                    /* claimName= */ "logs",
                    /* isEphemeral= */ false,
                    /* inlineDriver= */ "")),
            /* annotatedHealth= */ Map.of(),
            /* labels= */ Map.of(),
            /* isRunning= */ false);
    assertThat(pod).healthOf("logs").isHealthy();
    assertFailsWith(() -> assertThat(pod).healthOf("data").isHealthy(), "[data]", LOST.toString());
  }

  @Test
  void aCsiNodeHasHealthByDriverAndConditionsThatDifferInTheirModes() {
    var block =
        new StorageHealthCondition(
            STORAGE_DEGRADED, "Slow", "raw", /* accessMode= */ null, VolumeMode.BLOCK, START);
    var status =
        new StorageHealthStatus(
            List.of(block, new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "all")));
    var node =
        new CsiNode("node", Set.of("a", "b"), Map.of("a", status), /* problems= */ List.of());
    assertThat(node).healthOf("b").isHealthy();
    assertThat(node)
        .healthOf("a")
        .hasCondition(STORAGE_DEGRADED, "Slow")
        .since(START)
        .withMessage("raw");
    assertFailsWith(
        () ->
            assertThat(status)
                .hasCondition(STORAGE_DEGRADED, "Slow")
                .withMessage("all")
                .since(START),
        "Slow Block since 2026");
  }

  @Test
  void plansShowTheirPatch() {
    Plan plan = planToWrite(REPORT);
    assertThat(plan)
        .hasReason(Plan.Reason.WRITE)
        .hasNoProblem()
        .writes()
        .hasCondition(INACCESSIBLE, "VolumeNotFound")
        .since(START);
    assertFailsWith(() -> assertThat(plan).writesNothing(), "WRITE", "100% gone");
    assertFailsWith(() -> assertThat(plan).looksAgainAfter(Duration.ZERO), "PT0S");
    assertFailsWith(() -> assertThat(plan).hasProblemContaining("RBAC"), "RBAC");
    assertThat(planToWrite(VolumeHealthReport.UNKNOWN)).writes().isUnknown();
  }

  @Test
  void aPlanWithoutAPatchShowsItsDelayAndProblem() {
    assertThat(RETRY)
        .writesNothing()
        .looksAgainAfter(Duration.ofSeconds(1))
        .hasProblemContaining("RBAC");
    assertFailsWith(() -> assertThat(RETRY).writes(), "FORBIDDEN", "PT1S", "check RBAC");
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

  private static Plan planToWrite(VolumeHealthReport report) {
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

  private static void assertFailsWith(ThrowingCallable assertion, String... parts) {
    assertThatThrownBy(assertion).isInstanceOf(AssertionError.class).hasMessageContainingAll(parts);
  }
}
