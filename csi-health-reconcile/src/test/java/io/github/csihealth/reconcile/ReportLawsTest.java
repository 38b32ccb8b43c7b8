package io.github.csihealth.reconcile;

import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.HealthReport.Outcome;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Instant;
import java.util.List;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;

/** The laws of a report's {@code conditions()} and of its patch, however the report was made. */
class ReportLawsTest {
  private static final Instant BEFORE = Instant.parse("2026-03-01T10:00:00Z");
  private static final Instant NOW = BEFORE.plusSeconds(60);

  @Property
  void aRebuiltVolumeReportHasTheSameEffect(
      @ForAll("volumeReports") VolumeHealthReport report,
      @ForAll("volumeStatuses") VolumeHealthStatus stored,
      @ForAll KubernetesVersion version) {
    var rebuilt = VolumeHealthReport.of(report.conditions());

    assertThat(HealthReconciler.reconcile(stored, rebuilt, NOW, version))
        .isEqualTo(HealthReconciler.reconcile(stored, report, NOW, version));
    assertThat(stored.diff(rebuilt)).isEqualTo(stored.diff(report));
    assertThat(rebuilt.outcome()).isEqualTo(report.outcome());
  }

  @Property
  void aRebuiltStorageReportHasTheSameEffect(
      @ForAll("storageReports") StorageHealthReport report,
      @ForAll("storageStatuses") StorageHealthStatus stored,
      @ForAll KubernetesVersion version) {
    var rebuilt = StorageHealthReport.of(report.conditions());

    assertThat(HealthReconciler.reconcile(stored, rebuilt, NOW, version))
        .isEqualTo(HealthReconciler.reconcile(stored, report, NOW, version));
    assertThat(stored.diff(rebuilt)).isEqualTo(stored.diff(report));
    assertThat(rebuilt.outcome()).isEqualTo(report.outcome());
  }

  @Property
  void onlyAHealthyVolumeReportHasNoConditions(@ForAll("volumeReports") VolumeHealthReport report) {
    var next = HealthReconciler.reconcile(VolumeHealthStatus.ABSENT, report, NOW, V1_38);

    assertThat(report.conditions().isEmpty()).isEqualTo(next.isReportedHealthy());
    assertListsAgree(report);
  }

  @Property
  void onlyAHealthyStorageReportHasNoConditions(
      @ForAll("storageReports") StorageHealthReport report) {
    var next = HealthReconciler.reconcile(StorageHealthStatus.ABSENT, report, NOW, V1_38);

    assertThat(report.conditions().isEmpty()).isEqualTo(next.isReportedHealthy());
    assertListsAgree(report);
  }

  @Property
  void aPatchAcceptsEachVolumeResultOfReconcile(
      @ForAll("volumeReports") VolumeHealthReport report,
      @ForAll("volumeStatuses") VolumeHealthStatus stored,
      @ForAll KubernetesVersion version) {
    var claim = new Claim("shop", "data", "u1", "7", "pv", /* isBound= */ true, stored, List.of());
    String pod = object("volumeStatuses", stored.toJson("data", V1_38));
    var ofClaim = HealthReconciler.reconcile(claim.health(), report, NOW, version);
    var ofPod =
        HealthReconciler.reconcile(Pod.parse(pod).volumeHealthOf("data"), report, NOW, version);

    assertThat(HealthPatch.ofClaim(claim, ofClaim, version).body()).contains("healthStatus");
    assertThat(HealthPatch.ofPod(pod, "data", ofPod, version).body()).contains("status");
  }

  @Property
  void aPatchAcceptsEachStorageResultOfReconcile(
      @ForAll("storageReports") StorageHealthReport report,
      @ForAll("storageStatuses") StorageHealthStatus stored,
      @ForAll KubernetesVersion version) {
    String node = object("storageHealth", stored.toJson("disk"));
    var next =
        HealthReconciler.reconcile(
            CsiNode.parse(node).storageHealthOf("disk"), report, NOW, version);

    assertThat(HealthPatch.ofCsiNode(node, "disk", next, version).body()).contains("storageHealth");
  }

  private static String object(String list, String entry) {
    return "{\"metadata\": {\"resourceVersion\": \"7\"}, \"status\": {\"%s\": [%s]}}"
        .formatted(list, entry);
  }

  private static <C extends HealthCondition<C>> void assertListsAgree(HealthReport<C> report) {
    assertThat(report.conditions()).isSorted();
    assertThat(report.conditions().isEmpty()).isEqualTo(report.outcome() == Outcome.HEALTHY);
    assertThat(report.faults())
        .isEqualTo(report.conditions().stream().filter(HealthCondition::isKnown).toList());
    assertThat(report.unknownConditions().isEmpty()).isEqualTo(!report.isUnknown());
  }

  @Provide
  Arbitrary<VolumeHealthReport> volumeReports() {
    return reports(
        volumeConditions(),
        VolumeHealthReport::of,
        List.of(
            (one, _) -> one,
            (one, other) -> VolumeHealthReport.combine(List.of(one, other)),
            VolumeHealthReport::plus,
            VolumeHealthReport::after));
  }

  @Provide
  Arbitrary<StorageHealthReport> storageReports() {
    return reports(
        storageConditions(),
        StorageHealthReport::of,
        List.of(
            (one, _) -> one,
            (one, other) -> StorageHealthReport.combine(List.of(one, other)),
            StorageHealthReport::after));
  }

  @Provide
  Arbitrary<VolumeHealthStatus> volumeStatuses() {
    return Combinators.combine(lists(volumeConditions()), Arbitraries.of(true, false))
        .as((conditions, isHealthy) -> new VolumeHealthStatus(conditions, BEFORE, isHealthy));
  }

  @Provide
  Arbitrary<StorageHealthStatus> storageStatuses() {
    return Combinators.combine(lists(storageConditions()), Arbitraries.of(true, false))
        .as((conditions, isHealthy) -> new StorageHealthStatus(conditions, isHealthy, BEFORE));
  }

  /** Joins three reports in two steps, so that the result of one way of joining meets another. */
  private static <C, R> Arbitrary<R> reports(
      Arbitrary<C> conditions, Function<List<C>, R> of, List<BinaryOperator<R>> joins) {
    Arbitrary<R> part = lists(conditions).map(of);
    return Combinators.combine(part, part, part, Arbitraries.of(joins), Arbitraries.of(joins))
        .as((a, b, c, first, second) -> second.apply(first.apply(a, b), c));
  }

  /** Mostly short lists, and some beyond the limit of 16. */
  private static <C> Arbitrary<List<C>> lists(Arbitrary<C> conditions) {
    return Arbitraries.frequency(Tuple.of(2, 0), Tuple.of(12, 1), Tuple.of(5, 3), Tuple.of(1, 40))
        .flatMap(size -> conditions.list().ofSize(size));
  }

  private static Arbitrary<VolumeHealthCondition> volumeConditions() {
    return Combinators.combine(
            Arbitraries.oneOf(
                Arbitraries.of(VolumeHealthStatusType.class),
                Arbitraries.just(VolumeHealthStatusType.UNKNOWN)),
            reasons(),
            messages(),
            statusTexts())
        .as(VolumeHealthCondition::new);
  }

  private static Arbitrary<StorageHealthCondition> storageConditions() {
    return Combinators.combine(
            Arbitraries.of(StorageHealthStatusType.class),
            reasons(),
            messages(),
            Arbitraries.of(AccessMode.UNKNOWN, AccessMode.READ_WRITE_ONCE).injectNull(0.5),
            statusTexts())
        .as((status, reason, message, mode, statusText) ->
            new StorageHealthCondition(status, reason, message, mode, null, null, statusText));
  }

  private static Arbitrary<String> reasons() {
    return Arbitraries.of("A", "B", "C", "D", "E", "F", "G", "H", "HealthUnknown", "not valid");
  }

  private static Arbitrary<String> messages() {
    return Arbitraries.of("", "m");
  }

  /** With the status {@code UNKNOWN}, no text means a failed check. */
  private static Arbitrary<String> statusTexts() {
    return Arbitraries.of("", "Frozen", "Melting");
  }
}
