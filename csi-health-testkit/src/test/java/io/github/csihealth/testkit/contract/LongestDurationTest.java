package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.ENDLESS_LISTS_ARE_ABANDONED;
import static io.github.csihealth.testkit.contract.ContractRule.HUNG_RPCS_TIME_OUT;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeoutPreemptively;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.ProbeRequest;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.reconcile.Plan;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.Rest;
import io.github.csihealth.testkit.assertions.HealthAssertions;
import io.github.csihealth.testkit.conformance.DriverConformance;
import io.github.csihealth.testkit.conformance.FaultInjector;
import io.github.csihealth.testkit.conformance.RuleResult;
import io.github.csihealth.testkit.conformance.Verdict;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.kubelet.FakeKubelet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.function.Executable;

/**
 * Each public method of the testkit that takes a {@link Duration} works with the longest one, or
 * rejects it clearly. The test is in this package so that it can run single rules of a contract.
 */
class LongestDurationTest {

  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

  /** Guards each row, because {@code @Timeout} does not apply to dynamic tests. */
  private static final Duration HANG = Duration.ofMinutes(10);

  // These match the lines of the API listing in docs/api that declare a type or a method.
  private static final Pattern TYPE = Pattern.compile("\\w[\\w ]* io\\.github\\.[\\w.]*\\.(\\w+)");
  private static final Pattern METHOD_WITH_DURATION = Pattern.compile("(\\w+)\\(.*\\bDuration\\b");

  private static final VolumeHealthEntry SLOW =
      FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Slow", "2 s for a write");

  private final ContractOptions options = new ContractOptions();
  @AutoClose private final ContractFixture contract = new ContractFixture(options);

  private Map<String, Executable> checksByMethod() {
    return Map.of(
        "ManualClock.advance", this::clockRejectsItAndStillWorks,
        "Fault.delay", this::serverHoldsItsResponseUntilItCloses,
        "PlanAssert.looksAgainAfter", this::assertionComparesIt,
        "DriverConformance.timeout", this::goodDriverPasses,
        "ContractOptions.timeout", this::correctControllerPasses,
        "FakeDriver.delay", this::driverNeverResponds,
        "FakeKubelet.withTimeout", this::kubeletPolls);
  }

  @Test
  void theTableHasEachPublicMethodThatTakesADuration() throws IOException {
    var methods = new HashSet<String>();
    String type = "";
    for (String line : Files.readAllLines(Path.of("../docs/api/csi-health-testkit.txt"))) {
      Matcher declaration = TYPE.matcher(line);
      Matcher method = METHOD_WITH_DURATION.matcher(line);
      if (declaration.lookingAt()) {
        type = declaration.group(1);
      } else if (method.find()) {
        methods.add(type + "." + method.group(1));
      }
    }
    assertThat(checksByMethod().keySet()).hasSameElementsAs(methods);
  }

  @TestFactory
  Stream<DynamicTest> eachMethodHandlesTheLongestDuration() {
    return checksByMethod().entrySet().stream()
        .map(row ->
            dynamicTest(row.getKey(), () -> assertTimeoutPreemptively(HANG, row.getValue())));
  }

  private void clockRejectsItAndStillWorks() {
    var clock = new ManualClock(Instant.EPOCH);
    var task = clock.scheduler().schedule(() -> {}, 1, MILLISECONDS);
    for (Duration time : List.of(FOREVER, FOREVER.negated(), FOREVER.dividedBy(2))) {
      assertThatIllegalArgumentException()
          .isThrownBy(() -> clock.advance(time))
          .withMessageContaining("range of Instant");
    }
    assertThat(task.isDone()).isFalse();
    assertThat(clock.advance(Duration.ofSeconds(1))).isEqualTo(Instant.ofEpochSecond(1));
    assertThat(task.isDone()).isTrue();
  }

  private void serverHoldsItsResponseUntilItCloses() {
    CompletableFuture<?> response;
    try (var server = InMemoryApiServer.start()) {
      server.failNext(1, request -> true, Fault.delay(FOREVER));
      var rest = new Rest(server);
      String namespace = "{\"metadata\": {\"name\": \"new\"}}";
      response = CompletableFuture.runAsync(() -> rest.post("/api/v1/namespaces", namespace));
      eventually("the request arrives", () -> server.requestCount("create", "namespaces", "") > 0);
      assertThatThrownBy(() -> response.get(500, MILLISECONDS))
          .isInstanceOf(TimeoutException.class);
    }
    assertThatThrownBy(response::get).isInstanceOf(ExecutionException.class);
  }

  private void assertionComparesIt() {
    var plan =
        new Plan(Optional.empty(), Optional.of(FOREVER), Optional.empty(), Plan.Reason.FORBIDDEN);
    HealthAssertions.assertThat(plan).looksAgainAfter(FOREVER);
    assertThatThrownBy(
            () -> HealthAssertions.assertThat(plan).looksAgainAfter(FOREVER.minusNanos(1)))
        .isInstanceOf(AssertionError.class);
  }

  private void goodDriverPasses() {
    try (var driver = FakeDriver.start().healthy("a").healthy("b").healthy("c")) {
      var faults =
          new FaultInjector() {
            @Override
            public void degradeVolume(String volumeId) {
              driver.setHealth(volumeId, SLOW);
            }

            @Override
            public void recoverVolume(String volumeId) {
              driver.healthy(volumeId);
            }
          };
      var conformance =
          DriverConformance.of(driver.channel()).volumes(List.of("a", "b", "c")).faults(faults);
      assertThat(conformance.timeout(FOREVER).run())
          .extracting(RuleResult::verdict)
          .contains(Verdict.PASS)
          .doesNotContain(Verdict.FAIL, Verdict.WARN);
    }
  }

  /** These rules wait for multiples of the timeout. */
  private void correctControllerPasses() throws Exception {
    options.timeout(FOREVER).enable(HUNG_RPCS_TIME_OUT, ENDLESS_LISTS_ARE_ABANDONED);
    contract.open(env -> PlainController.listing(env).stepped());

    contract.assertPasses(HUNG_RPCS_TIME_OUT, ENDLESS_LISTS_ARE_ABANDONED);
  }

  private void driverNeverResponds() {
    var probe = IdentityGrpc.getProbeMethod();
    try (var driver = FakeDriver.start().delay(probe, FOREVER)) {
      var response =
          IdentityGrpc.newFutureStub(driver.channel()).probe(ProbeRequest.getDefaultInstance());
      eventually("the call arrives", () -> driver.calls(probe) > 0);
      assertThatThrownBy(() -> response.get(500, MILLISECONDS))
          .isInstanceOf(TimeoutException.class);
    }
  }

  private void kubeletPolls() {
    try (var server = InMemoryApiServer.start();
        var driver = FakeDriver.start().setHealth("vol-1", SLOW)) {
      server.boundClaim("shop", "data", driver.name(), "vol-1");
      server.runPod("shop", "web", "node-1", "data");
      var kubelet = FakeKubelet.of("node-1", driver.channel(), server).withTimeout(FOREVER);
      assertThat(kubelet.poll()).isEmpty();
      assertThat(server.pod("shop", "web").volumeHealth()).containsKey("data");
    }
  }
}
