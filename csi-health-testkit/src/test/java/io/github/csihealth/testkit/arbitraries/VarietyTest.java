package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Streams;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.cluster.ClusterProvider;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.support.TryTimeout;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.lifecycle.AddLifecycleHook;
import net.jqwik.api.providers.ArbitraryProvider;
import net.jqwik.api.providers.TypeUsage;
import net.jqwik.api.statistics.Statistics;
import net.jqwik.api.statistics.StatisticsReport;

/** Conditions explore their grammar and its boundaries, and pods and PVs vary as real ones do. */
@StatisticsReport(StatisticsReport.StatisticsReportMode.OFF)
@AddLifecycleHook(TryTimeout.class)
class VarietyTest {
  private static <T> List<T> samples(Arbitrary<T> arbitrary, int count) {
    return arbitrary.generator(1000).stream(new Random(1))
        .limit(count)
        .map(Shrinkable::value)
        .toList();
  }

  private static <T> List<T> edgeCases(Arbitrary<T> arbitrary) {
    return Streams.stream(arbitrary.edgeCases()).map(Shrinkable::value).toList();
  }

  private static int bytes(String text) {
    return text.getBytes(UTF_8).length;
  }

  @Example
  void conditionsExploreTheGrammarAndStillCollide() {
    List<VolumeHealthCondition> conditions = samples(HealthArbitraries.volumeConditions(), 5000);
    List<String> reasons = conditions.stream().map(VolumeHealthCondition::reason).toList();
    List<String> messages = conditions.stream().map(VolumeHealthCondition::message).toList();

    assertThat(conditions).allMatch(each -> VolumeHealthReport.of(each).problems().isEmpty());
    assertThat(Set.copyOf(reasons)).hasSizeGreaterThan(500);
    assertThat(Set.copyOf(messages)).hasSizeGreaterThan(500);
    assertThat(Collections.frequency(reasons, "ReplicaDown")).isGreaterThan(750);
    assertThat(reasons.stream().map(reason -> reason.charAt(0)).distinct()).hasSize(52);
    assertThat(String.join("", reasons).chars().distinct().count()).isEqualTo(65);
    assertThat(reasons).anyMatch(reason -> reason.length() > 64 && reason.length() < 255);
    assertThat(messages).anyMatch(message -> bytes(message) > 256 && bytes(message) < 1000);
    assertThat(
            String.join("", messages)
                .codePoints()
                .map(each -> bytes(Character.toString(each)))
                .distinct())
        .containsExactlyInAnyOrder(1, 2, 3, 4);
  }

  /** An assumption must hold in one of seven tries, which include the edge cases. */
  @Property(tries = 1000, seed = "1")
  void aPropertyMayAssumeThatTwoConditionsShareAText(
      @ForAll VolumeHealthCondition one, @ForAll VolumeHealthCondition other) {
    Statistics.label("reason")
        .collect(one.reason().equals(other.reason()))
        .coverage(shared -> shared.check(true).percentage(percent -> percent > 18));
    Statistics.label("message")
        .collect(one.message().equals(other.message()))
        .coverage(shared -> shared.check(true).percentage(percent -> percent > 18));
  }

  @Example
  void aUsersProviderHasAHigherPriority() {
    var own =
        new ArbitraryProvider() {
          @Override
          public boolean canProvideFor(TypeUsage type) {
            return true;
          }

          @Override
          public Set<Arbitrary<?>> provideFor(TypeUsage type, SubtypeProvider subtypes) {
            return Set.of();
          }
        };
    assertThat(own.priority())
        .isGreaterThan(new HealthProvider().priority())
        .isGreaterThan(new ClusterProvider().priority());
  }

  @Example
  void theBoundariesAreEdgeCases() {
    for (var arbitrary :
        List.of(HealthArbitraries.volumeConditions(), HealthArbitraries.storageConditions())) {
      List<? extends HealthCondition<?>> cases = edgeCases(arbitrary);
      assertThat(cases.stream().map(each -> each.reason().length())).contains(1, 2, 255, 256);
      assertThat(cases.stream().map(each -> bytes(each.message()))).contains(0, 1, 1023, 1024);
    }
    assertThat(edgeCases(HealthArbitraries.volumeConditionLists()))
        .map(List::size)
        .contains(0, 1, 15, 16);
    assertThat(edgeCases(HealthArbitraries.invalidVolumeConditions()))
        .anyMatch(each -> each.reason().isEmpty())
        .anyMatch(each -> each.reason().length() == 257)
        .anyMatch(each -> bytes(each.message()) == 1025)
        .noneMatch(each -> VolumeHealthReport.of(each).problems().isEmpty());
    assertThat(edgeCases(HealthArbitraries.volumeConditions()))
        .allMatch(each -> VolumeHealthReport.of(each).problems().isEmpty());
  }

  @Example
  void anEdgeCaseShrinks() {
    assertThat(HealthArbitraries.volumeConditions().edgeCases())
        .filteredOn(each -> each.value().reason().length() == 256)
        .isNotEmpty()
        .allMatch(each -> each.shrink().anyMatch(less -> less.value().reason().length() == 1));
  }

  @Example
  void runningPodsHaveConditionsContainersAndEachUseOfAVolume() {
    List<String> pods =
        samples(HealthArbitraries.podJson(HealthArbitraries.volumeStatuses(V1_37), V1_37), 300);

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
        samples(
                HealthArbitraries.podJsonInAnyPhase(HealthArbitraries.volumeStatuses(V1_37), V1_37),
                300)
            .stream()
            .map(Json::parse)
            .toList();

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
  void forAllGivesOnlyRunningPods(@ForAll Pod pod, @ForAll @Invalid Pod invalid) {
    assertThat(List.of(pod, invalid)).allMatch(Pod::isRunning);
  }

  @Provide
  Arbitrary<Pod> anyPhase() {
    return HealthArbitraries.podsInAnyPhase(HealthArbitraries.volumeStatuses());
  }

  @Property(tries = 200, seed = "1")
  void podsAndPvsAreOfEachKind(
      @ForAll("anyPhase") Pod pod,
      @ForAll PersistentVolume volume,
      @ForAll @Invalid PersistentVolume invalid) {
    assertThat(pod.problems()).isEmpty();
    assertThat(volume.problems()).isEmpty();
    assertThat(invalid.problems()).isNotEmpty();
    varies("running", pod.isRunning());
    varies("bound", volume.isBound());
    varies("reserved", volume.claimUid().isEmpty());
    varies("CSI", volume.driver().isEmpty());
    varies("block", volume.volumeMode() == VolumeMode.BLOCK);
    varies("several access modes", volume.accessModes().size() > 1);
    varies("handle with slashes", volume.volumeHandle().contains("/"));
  }

  private static void varies(String label, boolean holds) {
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
