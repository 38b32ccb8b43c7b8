package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.testkit.arbitraries.Distributions.samples;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.claims;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.csiNodeJson;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.podJson;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.storageStatuses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.volumeStatuses;
import static java.time.temporal.ChronoUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.support.TryTimeout;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsReport;

/**
 * Generated pods, PVCs, PVs and CSINodes vary as real ones do. Names that may differ do differ, and
 * names that can be confused occur together.
 */
@StatisticsReport(StatisticsReport.StatisticsReportMode.OFF)
@AddLifecycleHook(TryTimeout.class)
class RealisticObjectsTest {
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);
  private static final int SAMPLES = 300;

  private static Predicate<Pod> hasTwoVolumes(BiPredicate<Pod.Volume, Pod.Volume> related) {
    return pod ->
        pod.volumes().stream()
            .anyMatch(
                a -> pod.volumes().stream().anyMatch(b -> !a.equals(b) && related.test(a, b)));
  }

  @Example
  void podsHaveEachKindOfVolume() {
    List<String> pods = samples(podJson(volumeStatuses(V1_37), V1_37), SAMPLES);

    for (String kind :
        List.of("ephemeral", "csi", "projected", "configMap", "secret", "emptyDir")) {
      assertThat(pods).anyMatch(pod -> pod.contains("\"" + kind + "\":"));
    }
    assertThat(pods).allMatch(pod -> Rest.json(pod).at("/spec/volumes").size() <= 3);
    assertThat(pods.stream().map(Pod::parse))
        .allMatch(pod -> !pod.volumes().isEmpty())
        .anyMatch(pod -> pod.volumes().get(0).claimName().equals("data-" + pod.name()))
        .anyMatch(hasTwoVolumes((a, b) -> a.claimName().equals(b.name())))
        .anyMatch(hasTwoVolumes((a, b) -> a.name().startsWith(b.name())))
        .anyMatch(
            hasTwoVolumes(
                (a, b) -> !a.claimName().isEmpty() && a.claimName().equals(b.claimName())));
  }

  @Example
  void pvcsAreInSeveralNamespaces() {
    assertThat(samples(claims(volumeStatuses()), SAMPLES).stream().map(Claim::namespace).distinct())
        .hasSizeGreaterThan(1);
  }

  @Example
  void aNodeHasAnotherIdThanItsNameAndSimilarDrivers() {
    List<String> nodes = samples(csiNodeJson(storageStatuses()), SAMPLES);

    assertThat(nodes.stream().map(Rest::json))
        .noneMatch(node -> node.at("/spec/drivers/0/nodeID").equals(node.at("/metadata/name")));
    assertThat(nodes.stream().map(node -> List.copyOf(CsiNode.parse(node).drivers())))
        .anyMatch(names -> names.size() == 2 && names.get(1).startsWith(names.get(0)))
        .anyMatch(names -> names.size() == 2 && names.get(0).endsWith(names.get(1)));
  }

  @Example
  void timesAroundNowAreYearsOldOrAhead() {
    Instant now = Instant.parse("2030-05-01T00:00:00Z");
    var ofVolumes =
        samples(volumeStatuses(V1_37, now), SAMPLES).stream()
            .map(VolumeHealthStatus::lastTransitionTime);
    var ofStorage =
        samples(storageStatuses(V1_37, now), SAMPLES).stream()
            .flatMap(status -> status.conditions().stream())
            .map(StorageHealthCondition::lastTransitionTime);

    for (var times : List.of(ofVolumes, ofStorage)) {
      assertThat(times.filter(Objects::nonNull))
          .contains(now, now.plus(1, DAYS))
          .allSatisfy(time -> assertThat(time).isBetween(now.minus(1000, DAYS), now.plus(1, DAYS)))
          .anyMatch(time -> time.isBefore(now.minus(366, DAYS)))
          .anyMatch(time -> time.isAfter(now) && time.isBefore(now.plus(MAX_CLOCK_SKEW)))
          .anyMatch(time -> time.isAfter(now.plus(MAX_CLOCK_SKEW)));
    }
  }

  @Example
  void theDefaultTimesStayInTheirDocumentedDay() {
    assertThat(samples(volumeStatuses(V1_38), SAMPLES))
        .extracting(VolumeHealthStatus::lastTransitionTime)
        .filteredOn(Objects::nonNull)
        .allSatisfy(
            time -> assertThat(time).isBetween("2025-12-31T00:00:00Z", "2026-01-01T00:00:00Z"));
  }

  @Example
  void podsHaveConditionsContainersAndEachUseOfAVolume() {
    List<String> pods = samples(podJson(volumeStatuses(V1_37), V1_37), SAMPLES);

    for (String text :
        List.of(
            "volumeDevices",
            "subPath",
            "readOnly",
            "initContainerStatuses",
            "restartPolicy",
            "backup",
            "CrashLoopBackOff")) {
      assertThat(pods).anyMatch(pod -> pod.contains("\"" + text + "\""));
    }
    assertThat(pods)
        .allMatch(pod -> pod.contains("\"Ready\""))
        .anyMatch(pod -> !pod.contains("\"volumeMounts\"") && !pod.contains("\"volumeDevices\""));
  }

  @Example
  void podsInAnyPhaseAreAlsoPendingTerminatingOrFinished() {
    List<JsonNode> pods =
        samples(podJson(volumeStatuses(V1_37), V1_37), SAMPLES).stream().map(Json::parse).toList();

    assertThat(pods)
        .map(pod -> pod.at("/status/phase").asText())
        .containsOnly("Pending", "Running", "Succeeded", "Failed");
    assertThat(pods).anyMatch(pod -> pod.path("metadata").has("deletionTimestamp"));
    assertThat(pods)
        .filteredOn(pod -> pod.at("/status/phase").asText().equals("Pending"))
        .map(pod -> Pod.hasMountedVolumes(pod))
        .contains(true, false);
  }

  @Property(tries = 200, seed = "1")
  void forAllGivesPodsInAnyPhase(@ForAll Pod pod, @ForAll @Invalid Pod invalid) {
    requireBothOutcomes("running", pod.isRunning());
    requireBothOutcomes("invalid and running", invalid.isRunning());
  }

  @Example
  void podsGivesOnlyRunningPods() {
    assertThat(samples(HealthArbitraries.pods(volumeStatuses()), SAMPLES)).allMatch(Pod::isRunning);
  }

  @Provide
  Arbitrary<Pod> anyPhase() {
    return HealthArbitraries.podsInAnyPhase(volumeStatuses(V1_38));
  }

  @Property(tries = 200, seed = "1")
  void podsAndPvsAreOfEachKind(
      @ForAll("anyPhase") Pod pod,
      @ForAll PersistentVolume volume,
      @ForAll @Invalid PersistentVolume invalid) {
    assertThat(pod.problems()).isEmpty();
    assertThat(volume.problems()).isEmpty();
    assertThat(invalid.problems()).isNotEmpty();
    requireBothOutcomes("running", pod.isRunning());
    requireBothOutcomes("bound", volume.isBound());
    requireBothOutcomes("without a claim UID", volume.claimUid().isEmpty());
    requireBothOutcomes("without a CSI driver", volume.driver().isEmpty());
    requireBothOutcomes("block", volume.volumeMode() == VolumeMode.BLOCK);
    requireBothOutcomes("several access modes", volume.accessModes().size() > 1);
    requireBothOutcomes("handle with slashes", volume.volumeHandle().contains("/"));
  }

  private static void requireBothOutcomes(String label, boolean holds) {
    Statistics.label(label)
        .collect(holds)
        .coverage(coverage -> coverage.check(true).percentage(p -> p > 5 && p < 95));
  }

  @Example
  void theApiServerAcceptsGeneratedPvs() {
    try (var server = InMemoryApiServer.start()) {
      for (String json : samples(HealthArbitraries.persistentVolumeJson(), 100)) {
        PersistentVolume volume = PersistentVolume.parse(server.create(json));
        assertThat(volume).isEqualTo(PersistentVolume.parse(json));
        server.delete("persistentvolumes", "", volume.name());
      }
    }
  }
}
