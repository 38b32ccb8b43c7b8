package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.Rules.KEEPS_VOLUMES_APART;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.NODE_GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.driver.FakeDriver.health;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * If one volume's fault affects another, the cause may be the injector, so the rule only warns. It
 * fails if Get and the list contradict each other, which only the driver can cause.
 */
@Timeout(600)
class MixedUpVolumesTest implements FaultInjector {
  private static final VolumeHealth FAULTY_B =
      health("b", entry(VolumeHealthErrorType.DEGRADED, "ReplicaDown", ""));

  @AutoClose private final FakeDriver fake = FakeDriver.start().healthy("a").healthy("b");
  private final Set<String> faults = new HashSet<>();
  private Duration recoveryTime = Duration.ZERO;

  @Override
  public void degradeVolume(String volumeId) {
    faults.add(volumeId);
    fake.setHealth(volumeId, entry(VolumeHealthErrorType.DEGRADED, "ReplicaDown", ""));
  }

  @Override
  public void recoverVolume(String volumeId) {
    faults.remove(volumeId);
    fake.healthy(volumeId);
  }

  private RuleResult checkVolumesAreKeptApart(HealthCall call, ClientInterceptor... lies) {
    var conformance =
        DriverConformance.of(ClientInterceptors.intercept(fake.channel(), lies))
            .faults(this)
            .volumes(List.of("a", "b"));
    conformance.overrideRecoveryTime(recoveryTime);
    return conformance.check(Rules.named(call + " " + KEEPS_VOLUMES_APART));
  }

  /** Replaces what Get reports about volume b while volume a has a fault. */
  private ClientInterceptor replacingGetOfB(Supplier<VolumeHealth> health) {
    return Lie.changing(
        GET_VOLUME_HEALTH,
        response ->
            isOfBWhileAHasAFault(response.getVolumeHealth())
                ? response.toBuilder().setVolumeHealth(health.get()).build()
                : response);
  }

  private boolean isOfBWhileAHasAFault(VolumeHealth health) {
    return health.getVolumeId().equals("b") && faults.contains("a");
  }

  @Test
  void aGetThatSpreadsAFaultFails() {
    RuleResult result = checkVolumesAreKeptApart(HealthCall.GET, replacingGetOfB(() -> FAULTY_B));

    assertThat(result.verdict()).isEqualTo(Verdict.FAIL);
    assertThat(result.detail())
        .contains("volume b has no fault, but looks faulty", "ControllerListVolumeHealth reports");
  }

  @Test
  void aGetThatLagsHasTimeToCatchUpWithTheList() {
    Duration maxLag = Duration.ofSeconds(1);
    recoveryTime = maxLag.multipliedBy(3); // The suite allows a third of it as lag.

    // The suite waits once before it calls the list, and once afterwards.
    assertThat(checkVolumesAreKeptApart(HealthCall.GET, replacingGetOfB(() -> FAULTY_B)).time())
        .isGreaterThanOrEqualTo(maxLag.multipliedBy(2));
  }

  @Test
  void aGetThatHidesASecondFaultFails() {
    assertThat(
            checkVolumesAreKeptApart(HealthCall.GET, replacingGetOfB(() -> health("b"))).verdict())
        .isEqualTo(Verdict.FAIL);
  }

  @Test
  void aListThatSpreadsAFaultFails() {
    var spreads =
        Lie.changing(
            LIST_VOLUME_HEALTH,
            page -> faults.isEmpty() ? page : page.toBuilder().addEntries(FAULTY_B).build());

    assertThat(checkVolumesAreKeptApart(HealthCall.LIST, spreads).verdict())
        .isEqualTo(Verdict.FAIL);
  }

  @Test
  void withoutAListTheInjectorMayBeTheCause() {
    fake.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);

    assertThat(checkVolumesAreKeptApart(HealthCall.GET, replacingGetOfB(() -> FAULTY_B)).verdict())
        .isEqualTo(Verdict.WARN);
    assertThat(fake.calls(LIST_VOLUME_HEALTH)).isZero();
  }

  @Test
  void theNodeMaySeeAFaultThatTheControllerDoesNot() {
    var sharedLink =
        Lie.changing(
            NODE_GET_VOLUME_HEALTH,
            response ->
                isOfBWhileAHasAFault(response.getVolumeHealth())
                    ? response.toBuilder().setVolumeHealth(FAULTY_B).build()
                    : response);

    assertThat(checkVolumesAreKeptApart(HealthCall.NODE, sharedLink).verdict())
        .isEqualTo(Verdict.WARN);
  }

  @Test
  void anErrorContradictsNothing() {
    var fails =
        replacingGetOfB(() -> {
          throw Status.UNAVAILABLE.asRuntimeException();
        });

    assertThat(checkVolumesAreKeptApart(HealthCall.GET, fails).verdict()).isEqualTo(Verdict.WARN);
  }

  @Test
  void aVolumeMayRecoverBetweenAGetAndAList() {
    // Get agrees with the list from the first list on.
    var recovers =
        replacingGetOfB(() -> fake.calls(LIST_VOLUME_HEALTH) == 0 ? FAULTY_B : health("b"));

    assertThat(checkVolumesAreKeptApart(HealthCall.GET, recovers).verdict())
        .isEqualTo(Verdict.WARN);
  }

  @Test
  void aVolumeMayFailAgainBetweenAListAndAGet() {
    // The suite calls Get and the list in turn. Volume b really fails after the first list, so the
    // second list agrees with Get.
    var failsAgain =
        replacingGetOfB(() -> {
          if (fake.calls(LIST_VOLUME_HEALTH) > 0) {
            fake.setHealth("b", FAULTY_B.getHealthStatusesList().toArray(VolumeHealthEntry[]::new));
          }
          return FAULTY_B;
        });

    assertThat(checkVolumesAreKeptApart(HealthCall.GET, failsAgain).verdict())
        .isEqualTo(Verdict.WARN);
  }
}
