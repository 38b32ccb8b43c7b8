package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.DriverFault;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** A driver may reject an ID for its form, but must return NOT_FOUND for a well-formed ID. */
@Timeout(600)
class MalformedIdsTest {
  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final DriverConformance conformance =
      driver.conformance(driver.fake.channel()).volumeConditions();

  static List<MethodDescriptor<? extends Message, ?>> methods() {
    return List.of(
        GET_VOLUME_HEALTH,
        CsiMethods.NODE_GET_VOLUME_HEALTH,
        CsiMethods.GET_VOLUME,
        CsiMethods.NODE_GET_VOLUME_STATS);
  }

  /** Rejects each ID that is not of the driver's own form, such as volume-1. */
  private void rejectMadeUpId(MethodDescriptor<? extends Message, ?> method) {
    driver.fake.fail(
        method,
        DriverFault.status(Status.INVALID_ARGUMENT),
        request -> !request.toString().contains("\"volume-"));
  }

  /** Offers the RPC if it is one of CSI v1.12. The driver already offers the others. */
  private void offer(MethodDescriptor<?, ?> method) {
    if (method == CsiMethods.GET_VOLUME || method == CsiMethods.NODE_GET_VOLUME_STATS) {
      driver
          .fake
          .playVolumeConditions()
          .playNodeVolumeConditions()
          .controllerCapabilities(RPC.Type.CREATE_DELETE_VOLUME, RPC.Type.GET_VOLUME);
    }
  }

  private RuleResult checkNotFoundRule(MethodDescriptor<?, ?> method) {
    String name = method.getBareMethodName() + " fails with NOT_FOUND for an unknown volume";
    return conformance.check(Rules.named(name));
  }

  @ParameterizedTest
  @MethodSource("methods")
  void notFoundForADeletedVolumePasses(MethodDescriptor<? extends Message, ?> method) {
    offer(method);
    rejectMadeUpId(method);

    assertThat(checkNotFoundRule(method).verdict()).isEqualTo(Verdict.PASS);
    assertThat(driver.fake.calls(ControllerGrpc.getDeleteVolumeMethod())).isOne();
  }

  @ParameterizedTest
  @MethodSource("methods")
  void rejectingEveryUnknownIdFails(MethodDescriptor<?, ?> method) {
    offer(method);
    driver.fake.fail(method, Status.INVALID_ARGUMENT);

    RuleResult result = checkNotFoundRule(method);

    assertThat(result.verdict()).isEqualTo(Verdict.FAIL);
    assertThat(result.detail()).contains("deletion of volume volume-1", "instead of NOT_FOUND");
  }

  @Test
  void reportingADeletedVolumeAsHealthyFails() {
    driver.fake.answer(
        GET_VOLUME_HEALTH, request -> ControllerGetVolumeHealthResponse.getDefaultInstance());
    rejectMadeUpId(GET_VOLUME_HEALTH);

    assertThat(checkNotFoundRule(GET_VOLUME_HEALTH).verdict()).isEqualTo(Verdict.FAIL);
  }

  @Test
  void aDriverMayNoticeTheDeletionLate() {
    driver
        .fake
        .failNext(GET_VOLUME_HEALTH, Status.INVALID_ARGUMENT)
        .answerNext(GET_VOLUME_HEALTH, ControllerGetVolumeHealthResponse.getDefaultInstance());
    conformance.overrideRecoveryTime(Duration.ofHours(1));

    assertThat(checkNotFoundRule(GET_VOLUME_HEALTH).verdict()).isEqualTo(Verdict.PASS);
    assertThat(driver.fake.calls(GET_VOLUME_HEALTH))
        .as("one for the made-up ID, and two for the deleted volume")
        .isEqualTo(3);
  }

  @Test
  void aFailedDeletionIsRepeatedInTheCleanUp() {
    rejectMadeUpId(GET_VOLUME_HEALTH);
    driver.fake.failNext(ControllerGrpc.getDeleteVolumeMethod(), Status.INTERNAL);

    assertThat(checkNotFoundRule(GET_VOLUME_HEALTH).verdict()).isEqualTo(Verdict.INCONCLUSIVE);
    assertThat(driver.volumes).isEmpty();
  }

  @Test
  void withGivenVolumesTheSuiteCreatesNoneAndWarns() {
    rejectMadeUpId(GET_VOLUME_HEALTH);
    conformance.volumes(List.of("volume-7"));

    assertThat(checkNotFoundRule(GET_VOLUME_HEALTH).verdict()).isEqualTo(Verdict.WARN);
    assertThat(driver.fake.calls(ControllerGrpc.getCreateVolumeMethod())).isZero();
  }

  @Test
  void aDriverThatCannotCreateVolumesGetsAWarning() {
    rejectMadeUpId(GET_VOLUME_HEALTH);
    driver.fake.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);

    assertThat(checkNotFoundRule(GET_VOLUME_HEALTH).verdict()).isEqualTo(Verdict.WARN);
  }
}
