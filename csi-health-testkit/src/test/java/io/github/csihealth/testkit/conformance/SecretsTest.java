package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** All health calls that take secrets get them, and no result shows them. */
@Timeout(600)
class SecretsTest {

  @AutoClose private final VolumeDriver driver = new VolumeDriver();

  @Test
  void secretsAreSentWithHealthCalls() {
    var secrets = Map.of("userID", "health", "userKey", "AQBx==");
    DriverConformance.of(driver.fake.channel()).faults(driver).secrets(secrets).run();

    assertThat(driver.fake.requests(CsiMethods.GET_VOLUME_HEALTH))
        .isNotEmpty()
        .allSatisfy(request -> assertThat(request.getSecretsMap()).containsAllEntriesOf(secrets));
    assertThat(driver.fake.requests(CsiMethods.LIST_VOLUME_HEALTH))
        .isNotEmpty()
        .allSatisfy(request -> assertThat(request.getSecretsMap()).containsAllEntriesOf(secrets));
    assertThat(driver.fake.requests(CsiMethods.NODE_GET_STORAGE_HEALTH))
        .isNotEmpty()
        .allSatisfy(request -> assertThat(request.getSecretsMap()).containsAllEntriesOf(secrets));
  }

  /** Ceph's driver rejects such calls. */
  @Test
  void aDriverThatRejectsCallsWithoutSecretsIsNotBlamed() {
    for (var method :
        List.<MethodDescriptor<?, ?>>of(
            ControllerGrpc.getCreateVolumeMethod(),
            CsiMethods.GET_VOLUME_HEALTH,
            CsiMethods.LIST_VOLUME_HEALTH)) {
      driver.fake.fail(
          method, Status.INVALID_ARGUMENT.withDescription("missing ID field 'userID' in secrets"));
    }
    var conformance = DriverConformance.of(driver.fake.channel()).faults(driver);

    assertThat(conformance.run())
        .noneMatch(Verdicts::failsOrWarns)
        .extracting(RuleResult::detail)
        .contains(
            "ControllerListVolumeHealth answered INVALID_ARGUMENT \"missing ID field 'userID' in secrets\" and requires secrets:"
                + " pass them with secrets() (--secrets)");
    assertThat(conformance.secrets(Map.of("userID", "health")).run())
        .as("with secrets, the driver has no excuse")
        .anyMatch(result -> result.verdict() == Verdict.FAIL);
  }

  /**
   * The second secret has characters that protobuf escapes, and the third has hyphens, which are
   * not valid in a reason.
   *
   * @param fragment a part of the secret that escaping does not change
   */
  @ParameterizedTest
  @CsvSource({"open sesame, sesame", "pä\"ss\\Zq8x, Zq8x", "road-to-the-treasure, treasure"})
  void noResultShowsASecretThatTheDriverRepeats(String secret, String fragment) {
    driver.fake.healthy("a").healthy("b").healthy("c");
    var echo =
        new FaultInjector() {
          @Override
          public void degradeVolume(String volumeId) {
            // Truncating the first message to 1024 bytes leaves only a part of the secret.
            int undefinedStatus = 99;
            driver.fake.setHealth(
                volumeId,
                entry(VolumeHealthErrorType.DEGRADED, "no " + secret, "x".repeat(1020) + secret),
                entry(undefinedStatus, "Login", "with " + secret));
          }

          @Override
          public void recoverVolume(String volumeId) {
            throw new IllegalStateException("cannot log in with " + secret);
          }
        };
    driver.fake.fail(
        ControllerGrpc.getCreateVolumeMethod(),
        Status.INTERNAL.withDescription("cannot log in with " + secret));

    var conformance =
        DriverConformance.of(driver.fake.channel())
            .faults(echo)
            .secrets(Map.of("password", secret));
    var results = new ArrayList<>(conformance.run());
    results.addAll(conformance.volumes(List.of("a", "b", "c")).run());

    String firstWord = secret.split("[ -]", -1)[0];
    assertThat(results)
        .extracting(RuleResult::detail)
        .noneMatch(detail -> detail.contains(firstWord))
        .noneMatch(detail -> detail.contains(fragment))
        .anyMatch(detail -> detail.contains("repeated a secret"));
    assertThat(results)
        .filteredOn(result -> result.verdict() == Verdict.FAIL)
        .extracting(RuleResult::rule)
        .contains("Health calls do not repeat secrets");
  }

  @Test
  void aWrongVolumeIdIsNotQuotedIfItHasASecret() {
    // DriverTexts truncates a quote after 300 characters. That is within the secret, and the
    // part before the cut would be too short to be redacted.
    var wrong =
        VolumeHealth.newBuilder()
            .setVolumeId("x".repeat(300 - " open se".length()) + " open sesame");
    driver.fake.answer(
        CsiMethods.GET_VOLUME_HEALTH,
        request -> ControllerGetVolumeHealthResponse.newBuilder().setVolumeHealth(wrong).build());

    var conformance = DriverConformance.of(driver.fake.channel());

    assertThat(conformance.secrets(Map.of("password", "open sesame")).run())
        .extracting(RuleResult::detail)
        .noneMatch(detail -> detail.contains("x open"))
        .anyMatch(detail -> detail.contains("another volume_id"));
  }

  @Test
  void aDriverMayUseTheNameOfItsPool() {
    driver.fake.healthy("replicated/a").healthy("replicated/b").healthy("replicated/c");
    var conformance =
        DriverConformance.of(driver.fake.channel())
            .faults(driver)
            .volumes(List.of("replicated/a", "replicated/b", "replicated/c"));
    var verdicts = conformance.run().stream().map(RuleResult::verdict).toList();

    assertThat(conformance.secrets(Map.of("pool", "replicated")).run())
        .extracting(RuleResult::verdict)
        .contains(Verdict.PASS)
        .isEqualTo(verdicts);
  }

  @Test
  void eachOfSeveralSecretsIsRedactedHoweverShort() {
    driver.fake.fail(
        CsiMethods.LIST_VOLUME_HEALTH, Status.INTERNAL.withDescription("wrong Zq8x7 or Tk4w9"));
    var secrets = Map.of("password", "Zq8x7", "token", "Tk4w9");

    assertThat(DriverConformance.of(driver.fake.channel()).secrets(secrets).run())
        .extracting(RuleResult::detail)
        .anyMatch(detail -> detail.contains("wrong *** or ***"))
        .noneMatch(detail -> detail.contains("Zq8x7") || detail.contains("Tk4w9"));
  }
}
