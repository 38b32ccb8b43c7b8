package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.claims;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.csiNodeJson;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.podJson;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.storageStatuses;
import static io.github.csihealth.testkit.arbitraries.HealthArbitraries.volumeStatuses;
import static java.time.temporal.ChronoUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.apiserver.Rest;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.Shrinkable;

/** Names that may differ do differ, and names that can be confused occur together. */
class RealisticObjectsTest {
  private static <T> List<T> samples(Arbitrary<T> arbitrary) {
    return arbitrary.generator(1000).stream(new Random(1))
        .limit(300)
        .map(Shrinkable::value)
        .toList();
  }

  private static Predicate<Pod> hasTwoVolumes(BiPredicate<Pod.Volume, Pod.Volume> related) {
    return pod ->
        pod.volumes().stream()
            .anyMatch(
                a -> pod.volumes().stream().anyMatch(b -> !a.equals(b) && related.test(a, b)));
  }

  @Example
  void podsHaveEachKindOfVolume() {
    List<String> pods = samples(podJson(volumeStatuses(V1_37), V1_37));

    for (String kind :
        List.of("ephemeral", "csi", "projected", "configMap", "secret", "emptyDir")) {
      assertThat(pods).anyMatch(pod -> pod.contains("\"" + kind + "\":"));
    }
    assertThat(pods).allMatch(pod -> Rest.json(pod).at("/spec/volumes").size() <= 3);
    assertThat(pods.stream().map(Pod::parse))
        .allMatch(pod -> pod.isRunning() && !pod.volumes().isEmpty())
        .anyMatch(pod -> pod.volumes().get(0).claimName().equals("data-" + pod.name()))
        .anyMatch(hasTwoVolumes((a, b) -> a.claimName().equals(b.name())))
        .anyMatch(hasTwoVolumes((a, b) -> a.name().startsWith(b.name())))
        .anyMatch(
            hasTwoVolumes(
                (a, b) -> !a.claimName().isEmpty() && a.claimName().equals(b.claimName())));
  }

  @Example
  void pvcsAreInSeveralNamespaces() {
    assertThat(samples(claims(volumeStatuses())).stream().map(Claim::namespace).distinct())
        .hasSizeGreaterThan(1);
  }

  @Example
  void aNodeHasAnotherIdThanItsNameAndSimilarDrivers() {
    List<String> nodes = samples(csiNodeJson(storageStatuses()));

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
        samples(volumeStatuses(V1_37, now)).stream().map(VolumeHealthStatus::lastTransitionTime);
    var ofStorage =
        samples(storageStatuses(V1_37, now)).stream()
            .flatMap(status -> status.conditions().stream())
            .map(StorageHealthCondition::lastTransitionTime);

    for (var times : List.of(ofVolumes, ofStorage)) {
      assertThat(times.filter(Objects::nonNull))
          .contains(now, now.plus(1, DAYS))
          .allSatisfy(time -> assertThat(time).isBetween(now.minus(1000, DAYS), now.plus(1, DAYS)))
          .anyMatch(time -> time.isBefore(now.minus(366, DAYS)))
          .anyMatch(time -> time.isAfter(now) && time.isBefore(now.plusSeconds(300)))
          .anyMatch(time -> time.isAfter(now.plusSeconds(300)));
    }
  }

  @Example
  void theDefaultTimesStayInTheirDocumentedDay() {
    assertThat(samples(volumeStatuses()))
        .extracting(VolumeHealthStatus::lastTransitionTime)
        .filteredOn(Objects::nonNull)
        .allSatisfy(
            time -> assertThat(time).isBetween("2025-12-31T00:00:00Z", "2026-01-01T00:00:00Z"));
  }
}
