package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.Rules.SHOWS_A_DELETION;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.NODE_GET_VOLUME_HEALTH;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No driver is blamed for a given volume that is not where the rule needs it. */
@Timeout(600)
class GivenVolumesTest {

  private static final List<String> VOLUMES = List.of("a", "b", "c");

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final DriverConformance conformance =
      DriverConformance.of(driver.fake.channel()).faults(driver).volumes(VOLUMES);

  GivenVolumesTest() {
    VOLUMES.forEach(driver.fake::healthy);
  }

  @ParameterizedTest
  @EnumSource(
      value = Status.Code.class,
      names = {"NOT_FOUND", "FAILED_PRECONDITION"})
  void aVolumeThatIsNotOnTheNodeIsNotCheckedThere(Status.Code code) {
    driver.fake.fail(
        NODE_GET_VOLUME_HEALTH,
        DriverFault.status(code.toStatus().withDescription("not published")),
        request -> VOLUMES.contains(request.getVolumeId()));

    for (RuleResult result : conformance.run()) {
      if (result.rule().endsWith(SHOWS_A_DELETION)) {
        continue; // The suite deletes no given volume.
      }
      boolean isAboutAVolumeOnTheNode =
          result.rule().startsWith("NodeGetVolumeHealth")
              && !result.rule().contains("unknown volume")
              && !result.rule().contains("without a volume_id");
      assertThat(result.verdict())
          .as("%s", result)
          .isEqualTo(isAboutAVolumeOnTheNode ? Verdict.INCONCLUSIVE : Verdict.PASS);
      if (isAboutAVolumeOnTheNode) {
        assertThat(result.detail())
            .isEqualTo(
                "volume a is not published on the driver's node (NodeGetVolumeHealth answered "
                    + code
                    + " \"not published\"): use volumes() to give volumes that are (--volume-id)");
      }
    }
  }

  /** An earlier rule or run may have left a recovery, which HealthService lists. */
  @Test
  void aHealthyVolumeMayBeListed() {
    driver.fake.listHealthy(true);

    assertThat(conformance.run())
        .filteredOn(result -> result.rule().endsWith("leaves out healthy volumes"))
        .extracting(RuleResult::verdict)
        .containsExactly(Verdict.NOT_CHECKED);
  }

  /** The mount checks respond like this. */
  @Test
  void theHealthMayBeUnknownAtAPathWhereTheVolumeIsNotPublished() {
    driver.fake.fail(
        NODE_GET_VOLUME_HEALTH,
        DriverFault.status(Status.INTERNAL),
        request -> request.getVolumePublishPath().startsWith("/"));

    assertThat(conformance.run())
        .filteredOn(result -> result.rule().endsWith("accepts a path of 128 bytes"))
        .extracting(RuleResult::verdict)
        .containsExactly(Verdict.PASS);
  }

  @Test
  void aVolumeThatWasDeletedIsNotChecked() {
    VOLUMES.forEach(driver.fake::forget);
    var injector =
        new FaultInjector() {
          @Override
          public void degradeVolume(String volumeId) {}

          @Override
          public void recoverVolume(String volumeId) {}
        };
    assertThat(conformance.faults(injector).run())
        .noneMatch(Verdicts::failsOrWarns)
        .extracting(RuleResult::detail)
        .contains(
            "there is no volume a (ControllerGetVolumeHealth answered NOT_FOUND \"the volume does not exist\"):"
                + " use volumes() to give volumes that exist (--volume-id)");
  }

  @Test
  void aVolumeThatIsGivenTwiceCountsOnce() {
    assertThat(conformance.volumes(List.of("a", "a", "b", "b", "c")).run())
        .filteredOn(result -> !result.rule().endsWith(SHOWS_A_DELETION))
        .allMatch(result -> result.verdict() == Verdict.PASS);
  }

  @Test
  void aVolumeThatIsDeletedMeanwhileIsNoFault() {
    driver.fake.answer(
        LIST_VOLUME_HEALTH,
        request -> {
          VOLUMES.forEach(driver.fake::forget);
          return FakeDriver.page("");
        });
    Rule rule = Rules.named("ControllerListVolumeHealth reports a fault");
    RuleResult result = conformance.check(rule);
    assertThat(result.verdict()).isEqualTo(Verdict.INCONCLUSIVE);
    assertThat(result.detail()).startsWith("there is no volume a");
  }

  @Test
  void aDriverThatFailsForAGivenVolumeIsBlamed() {
    driver.fake.fail(GET_VOLUME_HEALTH, Status.INTERNAL);
    assertThat(conformance.check(Rules.named("ControllerGetVolumeHealth answers")).verdict())
        .isEqualTo(Verdict.FAIL);
  }

  @Test
  void aDriverThatDoesNotFindItsOwnVolumeIsBlamed() {
    driver.fake.fail(NODE_GET_VOLUME_HEALTH, Status.NOT_FOUND);
    conformance.volumes(List.of()); // The suite then creates its own volumes.

    assertThat(conformance.check(Rules.named("NodeGetVolumeHealth answers")).verdict())
        .isEqualTo(Verdict.FAIL);
  }
}
