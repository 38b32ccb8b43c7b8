package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.BackendFixture.RPCS;
import static io.github.csihealth.testkit.conformance.Rules.CATCHES_UP;
import static io.github.csihealth.testkit.conformance.Rules.FOLLOWS_CHANGES;
import static io.github.csihealth.testkit.conformance.Rules.KEEPS_VOLUMES_APART;
import static io.github.csihealth.testkit.conformance.Rules.REPORTS_AN_EARLIER_FAULT;
import static io.github.csihealth.testkit.conformance.Rules.SURVIVES_AN_OUTAGE;
import static io.github.csihealth.testkit.conformance.Verdict.PASS;
import static io.github.csihealth.testkit.conformance.Verdicts.assertVerdict;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.conformance.BackendFixture.Source;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.DynamicTestTimeout;
import io.grpc.Status;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** A driver may fail during an outage, repeat the last known health, or show a change late. */
@Timeout(600)
@ExtendWith(DynamicTestTimeout.class)
class HonestDriversTest {

  private static final HealthView GET = new CurrentView(HealthCall.GET);

  @AutoClose private final BackendFixture fixture = new BackendFixture();

  @TestFactory
  @Execution(ExecutionMode.SAME_THREAD)
  Stream<DynamicTest> honestDriversPass() {
    return RPCS.stream()
        .map(rpc ->
            DynamicTest.dynamicTest(
                rpc.toString(),
                () -> {
                  assertMayFailWithAnyErrorButNotFound(rpc);
                  assertMayRepeatTheLastKnownHealth(rpc);
                }));
  }

  private void assertMayFailWithAnyErrorButNotFound(HealthView rpc) {
    for (Status.Code code : Status.Code.values()) {
      if (code != Status.Code.OK && code != Status.Code.NOT_FOUND) {
        var suite = fixture.suite(rpc, new FakeBackend(code.toStatus()), FakeBackend::read);
        assertVerdict(suite.check(Rules.of(rpc, SURVIVES_AN_OUTAGE)), PASS);
      }
    }
  }

  private void assertMayRepeatTheLastKnownHealth(HealthView rpc) {
    for (String rule : List.of(SURVIVES_AN_OUTAGE, REPORTS_AN_EARLIER_FAULT, CATCHES_UP)) {
      var hasFaultById = new HashMap<String, Boolean>();
      Source lastKnown =
          (backend, id) ->
              backend.isDisconnected() ? hasFaultById.get(id) : backend.readInto(hasFaultById, id);
      assertVerdict(fixture.check(rpc, rule, lastKnown), PASS);
    }
  }

  @Test
  void aFaultThatADriverMarksAsRepeatedIsStillShown() throws Exception {
    try (var driver = FakeDriver.start()) {
      driver.setHealth(
          "a",
          FakeDriver.entry(VolumeHealthErrorType.DATA_LOSS, "Lost", ""),
          FakeDriver.entry(/* status= */ 0, "LastKnownHealth", ""),
          FakeDriver.entry(/* status= */ 0, "HealthUnknown", ""));
      var trial = new Trial(DriverConformance.of(driver.channel()), new RunState());

      assertThat(GET.pollVolume(trial, "a").state()).isEqualTo(Sighting.State.FAULTY);
    }
  }

  @Test
  void aDriverMayShowAChangeLate() {
    for (String rule : List.of(FOLLOWS_CHANGES, KEEPS_VOLUMES_APART, SURVIVES_AN_OUTAGE)) {
      var suite = fixture.suite(GET, new FakeBackend(), laggingByOneRead());
      suite.overrideRecoveryTime(Duration.ofMinutes(1));

      assertVerdict(suite.check(Rules.of(GET, rule)), PASS);
    }
  }

  @Test
  void aPollThatOutlastsTheTimeForAChangeIsFollowedByAnother() {
    var suite = fixture.suite(GET, new FakeBackend(), laggingByOneRead());
    suite.overrideRecoveryTime(Duration.ofNanos(3)); // Not zero, but shorter than any poll.

    assertVerdict(suite.check(Rules.of(GET, FOLLOWS_CHANGES)), PASS);
  }

  private static Source laggingByOneRead() {
    var hasFaultById = new HashMap<String, Boolean>();
    return (backend, id) -> {
      boolean isFirstReadSinceAChange = backend.countRead() == 1;
      return isFirstReadSinceAChange
          ? hasFaultById.getOrDefault(id, false)
          : backend.readInto(hasFaultById, id);
    };
  }
}
