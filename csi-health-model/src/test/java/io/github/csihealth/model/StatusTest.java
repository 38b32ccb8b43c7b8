package io.github.csihealth.model;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class StatusTest {
  private static final VolumeHealthCondition SLOW =
      new VolumeHealthCondition(DEGRADED, "Slow", "1");
  private static final VolumeHealthCondition DOWN =
      new VolumeHealthCondition(INACCESSIBLE, "Down", "");

  private static VolumeHealthStatus read(String... statuses) {
    var conditions =
        Stream.of(statuses).map("{\"status\": \"%s\", \"reason\": \"R\"}"::formatted).toList();
    return Claim.parse(
            "{\"status\": {\"healthStatus\": {\"healthConditions\": " + conditions + "}}}")
        .health();
  }

  @Test
  void aStatusIsAMapList() {
    var slower = SLOW.with("Slow", "2");
    var status = new VolumeHealthStatus(List.of(SLOW, slower), null);
    assertThat(status.conditions()).containsExactly(SLOW);
    var next = status.with(slower).with(DOWN);
    assertThat(next.get(DEGRADED, "Slow")).contains(slower);
    assertThat(next.worst()).contains(DOWN);
    assertThat(status.diff(next))
        .isEqualTo(new HealthDiff<>(List.of(DOWN), List.of(), List.of(slower)));
    assertThat(next.diff(next.without(DEGRADED, "Slow")).removed()).containsExactly(slower);
    assertThat(next.diff(next.without(DEGRADED, "Down")).isEmpty()).isTrue();
  }

  @Test
  void modesArePartOfAStorageKey() {
    var all = new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "");
    var block =
        new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "", null, VolumeMode.BLOCK, null);
    var status = StorageHealthStatus.reportedHealthy(null).with(block).with(all).with(all);
    assertThat(status.get(STORAGE_DEGRADED, "Busy")).containsExactly(all, block);
    assertThat(status.without(STORAGE_DEGRADED, "Busy")).isEqualTo(StorageHealthStatus.ABSENT);
  }

  @Test
  void theFourStatesDiffer() {
    var statuses =
        List.of(read("Degraded", "Unknown"), read("Healthy", "Frozen"), read(), read("Healthy"));
    assertThat(statuses).map(Health::state).containsExactly(HealthState.values());
    assertThat(statuses).map(Health::isHealthy).containsExactly(false, false, true, true);
  }

  @Test
  void unrecognizedStatusesKeepTheirTextAndStayApart() {
    assertThat(read("Frozen", "Molten").with(SLOW).toJson()).contains("\"Frozen\"", "\"Molten\"");
  }

  @Test
  void aRecoveryPatchClearsOnlyItsOwnHealth() {
    String pod =
        "{'metadata':{'resourceVersion':'7'},'status':{'volumeStatuses':[{'name':'a',%s'hostPhase':'HostMounted'},{'name':'b','healthStatus':{'future':1}}]}}"
            .replace('\'', '"');
    assertThat(HealthPatch.ofPod(pod.formatted("\"healthStatus\":{},"), "a", read(), V1_38).body())
        .isEqualTo(pod.formatted(""));
    assertThat(HealthPatch.ofClaim(Claim.parse("{}"), read("Healthy"), V1_37).body())
        .contains("\"healthStatus\":null");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthPatch.ofPod("{}", "a", read(), V1_38))
        .withMessageContaining("resourceVersion");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> HealthPatch.ofClaim(Claim.parse("{}"), read("Unknown"), V1_37))
        .withMessageContaining("v1.37");
  }
}
