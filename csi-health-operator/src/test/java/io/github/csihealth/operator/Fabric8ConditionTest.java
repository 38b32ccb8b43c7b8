package io.github.csihealth.operator;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.api.model.ConditionBuilder;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.runtime.Fabric8;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
class Fabric8ConditionTest {
  @AutoClose private final WatcherFixture fixture = new WatcherFixture();

  @Test
  void aConditionOfFabric8IsReplacedInPlace() throws Exception {
    fixture.runStatefulSet("db");
    WorkloadHealth health = fixture.startMonitorAndWatcher().ofPods("shop", "app=db");
    Condition ready =
        trueCondition("Ready", "Up").withLastTransitionTime("2026-01-01T00:00:00Z").build();
    Condition old = trueCondition("StorageHealthy", "Old").build();
    long generation = 2;

    assertThat(Fabric8.withCondition(List.of(old, ready), "StorageHealthy", generation, health))
        .containsExactly(
            trueCondition("StorageHealthy", "Healthy")
                .withMessage("All volumes are healthy")
                .withObservedGeneration(generation)
                .build(),
            ready);
    assertThat(Fabric8.withCondition(List.of(ready), "StorageHealthy", generation, health))
        .hasSize(2);
  }

  private static ConditionBuilder trueCondition(String type, String reason) {
    return new ConditionBuilder()
        .withType(type)
        .withStatus("True")
        .withReason(reason)
        .withMessage("")
        .withObservedGeneration(1L)
        .withLastTransitionTime("2026-01-02T00:00:00Z");
  }
}
