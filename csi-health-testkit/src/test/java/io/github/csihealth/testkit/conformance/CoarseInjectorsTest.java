package io.github.csihealth.testkit.conformance;

import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.testkit.conformance.Rules.KEEPS_VOLUMES_APART;
import static io.github.csihealth.testkit.conformance.Rules.SURVIVES_AN_OUTAGE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A correct driver fails no rule if its injector cannot treat each volume independently. */
@Timeout(600)
class CoarseInjectorsTest {
  /** The limit of {@code degradeVolume}. With each of them, a repair also ends all faults. */
  enum Limit {
    NONE,
    BREAKS_A_SHARED_SERVER,
    MOVES_ITS_FAULT,
    IGNORES_A_SECOND_FAULT,
    REJECTS_A_SECOND_FAULT
  }

  @AutoClose private final VolumeDriver driver = new VolumeDriver();

  @ParameterizedTest
  @EnumSource
  void aCorrectDriverFailsNoRule(Limit limit) {
    var conformance = driver.conformance(driver.fake.channel()).faults(new Injector(limit));
    var run = new RunState();
    List<RuleResult> notPassed =
        conformance
            .selectedRules()
            .filter(rule -> !Rules.isAboutAStory(rule.source()))
            .map(rule -> RuleRunner.run(rule, conformance, run))
            .filter(
                result -> result.verdict() != Verdict.PASS && result.verdict() != Verdict.SKIPPED)
            .toList();

    Verdict verdict = limit == Limit.REJECTS_A_SECOND_FAULT ? Verdict.NOT_CHECKED : Verdict.WARN;
    String cause =
        limit == Limit.REJECTS_A_SECOND_FAULT ? "two faults at once" : "Either the driver";
    assertThat(notPassed)
        .anyMatch(result -> result.rule().endsWith(KEEPS_VOLUMES_APART))
        .noneMatch(result -> result.rule().endsWith(SURVIVES_AN_OUTAGE))
        .allSatisfy(result -> {
          assertThat(result.verdict()).isEqualTo(verdict);
          assertThat(result.detail()).contains(cause, "FaultInjector");
        });
    assertThat(run.viewsThatMissedAChange())
        .as("later rules still wait for a slow driver")
        .isEmpty();
  }

  private final class Injector implements FaultInjector {
    private final Limit limit;
    private final Set<String> degraded = new HashSet<>();

    Injector(Limit limit) {
      this.limit = limit;
    }

    @Override
    public void degradeVolume(String volumeId) {
      switch (limit) {
        case NONE -> {}
        case BREAKS_A_SHARED_SERVER -> degraded.addAll(driver.volumes);
        case MOVES_ITS_FAULT -> degraded.clear();
        case REJECTS_A_SECOND_FAULT -> checkState(degraded.isEmpty(), "busy");
        case IGNORES_A_SECOND_FAULT -> {
          if (!degraded.isEmpty()) {
            return;
          }
        }
      }
      degraded.add(volumeId);
      driver.volumes.forEach(driver::recoverVolume);
      degraded.forEach(driver::degradeVolume);
    }

    @Override
    public void recoverVolume(String volumeId) {
      degraded.clear();
      driver.volumes.forEach(driver::recoverVolume);
    }

    @Override
    public void degradeStorage() {
      driver.degradeStorage();
    }

    @Override
    public void recoverStorage() {
      driver.recoverStorage();
    }

    @Override
    public void disconnectBackend() {
      driver.disconnectBackend();
    }

    @Override
    public void reconnectBackend() {
      driver.reconnectBackend();
    }
  }
}
