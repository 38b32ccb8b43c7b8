package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ContractRule.ONE_ABSENCE_IS_NO_RECOVERY;
import static io.github.csihealth.testkit.contract.ContractRule.REPORTS_ARE_STORED;
import static io.github.csihealth.testkit.contract.ContractRule.UNCHANGED_HEALTH_IS_NOT_WRITTEN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.testkit.contract.PlainController.Bug;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.opentest4j.TestAbortedException;

@Tag("slow")
class BrokenControllersTest {
  private final ContractOptions options = new ContractOptions().seed(1);
  private ContractSession session;

  private interface Starter {
    ControllerUnderTest start(ContractEnvironment env) throws Exception;
  }

  private void open(Starter starter) throws IOException {
    session =
        new ContractSession(
            new ControllerContract() {
              @Override
              protected ControllerUnderTest start(ContractEnvironment env) throws Exception {
                return starter.start(env);
              }
            },
            options);
  }

  private void openWith(Bug bug) throws IOException {
    boolean watches = bug != null && bug.rule == ContractRule.WATCHES_ARE_RESUMED;
    if (watches || (bug != null && bug.rule == ContractRule.HUNG_RPCS_TIME_OUT)) {
      options.timeout(Duration.ofSeconds(3)); // These fail by waiting for it.
    }
    open(env -> PlainController.stepped(env, bug, watches));
  }

  @AfterEach
  void close() throws Exception {
    if (session != null) {
      session.close();
    }
  }

  private void assertViolates(ContractRule rule) {
    assertThatThrownBy(() -> session.check(rule))
        .isInstanceOf(AssertionError.class)
        .hasMessageStartingWith(rule + " is violated (" + rule.source());
  }

  @ParameterizedTest
  @EnumSource
  void eachBugFailsTheTestOfItsRule(Bug bug) throws Exception {
    options.enable(bug.rule);
    openWith(bug);
    assertViolates(bug.rule);
  }

  @ParameterizedTest
  @CsvSource({
    "NEVER_WRITES, OTHER_FIELDS_ARE_KEPT",
    "NEVER_WRITES, ALL_PAGES_ARE_READ",
    "NEVER_WRITES, UNKNOWN_STATUSES_ARE_TOLERATED",
    "NEVER_WRITES, DROPPED_WRITES_SLOW_DOWN",
    "JOINS_BY_NAME, FAILED_READS_ARE_RETRIED",
    "NEVER_WRITES, WATCHES_ARE_RESUMED",
    "NEVER_WRITES, LATE_BINDINGS_ARE_FOLLOWED",
    "NEVER_CLEARS, FAILED_WRITES_ARE_RETRIED"
  })
  void aFailureNamesTheRuleThatIsBroken(Bug bug, ContractRule tested) throws Exception {
    openWith(bug);
    assertThatThrownBy(() -> session.check(tested))
        .hasMessageStartingWith(bug.rule + " is violated");
  }

  @Test
  void eachRequiredRuleHasABug() {
    assertThat(Stream.of(Bug.values()).map(bug -> bug.rule)).containsAll(options.rules);
  }

  @Test
  void thePlainControllerBreaksTheOtherOptionalRules() throws Exception {
    options.enable(ContractRule.values());
    openWith(null);
    Stream.of(ContractRule.values())
        .filter(rule -> rule.isOptional() && rule != Bug.IGNORES_MESSAGES.rule)
        .forEach(this::assertViolates);
  }

  @Test
  void aRandomFailureIsShrunkAndItsSeedReplaysIt() throws Exception {
    openWith(Bug.NEVER_CLEARS);
    String failure =
        Assertions.assertThrows(AssertionError.class, session::checkRandomHistories).getMessage();
    String history = failure.substring(failure.indexOf("Shrunk history"));
    assertThat(history.lines()).hasSizeBetween(2, 3);
    options.seed(Long.parseLong(history.replaceAll("(?s).*seed=(\\d+).*", "$1"))).histories(1);
    assertThatThrownBy(session::checkRandomHistories).hasMessageEndingWith(history);
  }

  @Test
  void aBriefWrongStateOfAThreadedControllerIsCaught() throws Exception {
    open(
        env ->
            ControllerUnderTest.loop(
                () -> {
                  var controller = new PlainController(env, Bug.CLEARS_AT_ONCE, false);
                  while (!Thread.interrupted()) {
                    controller.poll();
                  }
                }));
    assertViolates(ONE_ABSENCE_IS_NO_RECOVERY);
  }

  @Test
  void aControllerThatWatchesPassesTheRulesAboutReads() throws Exception {
    open(env -> PlainController.stepped(env, null, true));
    for (ContractRule rule :
        List.of(
            ContractRule.WATCHES_ARE_RESUMED,
            ContractRule.ALL_API_PAGES_ARE_READ,
            ContractRule.FAILED_READS_ARE_RETRIED)) {
      assertThatCode(() -> session.check(rule)).doesNotThrowAnyException();
    }
  }

  @Test
  void aRuleAboutRequestsThatTheControllerNeverMakesIsSkipped() throws Exception {
    openWith(null);
    assertThatThrownBy(() -> session.check(ContractRule.WATCHES_ARE_RESUMED))
        .isInstanceOf(TestAbortedException.class);
  }

  @Test
  void aControllerThatDoesNothingFailsOnce() throws Exception {
    options.timeout(Duration.ofMillis(1));
    open(env -> ControllerUnderTest.running(() -> {}));
    assertFailsOnce("never polled");
  }

  @Test
  void aControllerWhoseWritesAreRejectedFailsOnceWithTheReason() throws Exception {
    openWriting("application/json");
    assertFailsOnce(
        "rejected:",
        "PATCH /api/v1/namespaces/default/persistentvolumeclaims/idle/status -> 415",
        "application/merge-patch+json");
  }

  @Test
  void protobufFailsAtOnceWithItsFix() throws Exception {
    openWriting("application/vnd.kubernetes.protobuf");
    assertFailsOnce("writes PVCs as protobuf", "ContentType = \"application/json\"");
  }

  private void openWriting(String contentType) throws IOException {
    open(
        env ->
            ControllerUnderTest.stepped(
                () -> {
                  var unused = env.clock().instant();
                  env.vendorHealth();
                  PlainController.send(
                      env,
                      "PATCH",
                      "/api/v1/namespaces/default/persistentvolumeclaims/idle/status",
                      contentType,
                      "{}");
                }));
  }

  private void assertFailsOnce(String... parts) {
    assertThatThrownBy(() -> session.check(REPORTS_ARE_STORED))
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll(parts);
    options.rules.forEach(
        rule ->
            assertThatThrownBy(() -> session.check(rule)).isInstanceOf(TestAbortedException.class));
  }

  @Test
  void aControllerThatPollsIsNotToldThatItDoesNot() throws Exception {
    openWith(Bug.ONLY_LISTS);
    assertThatThrownBy(() -> session.check(Bug.ONLY_LISTS.rule))
        .hasMessageContaining(
            "It calls ControllerListVolumeHealth, which the driver does not offer")
        .hasMessageNotContaining("never polled");
    assertThatCode(() -> session.check(REPORTS_ARE_STORED)).doesNotThrowAnyException();
  }

  @Test
  void aRunningProcessShowsItsOutputAndGetsAnAddressWithThreeSlashes() throws Exception {
    options.timeout(Duration.ofMillis(500));
    open(
        env ->
            ControllerUnderTest.process(
                "sh",
                "-c",
                "echo connecting to $0; exec sleep 60",
                "--csi-address=" + env.driverEndpoint()));
    assertFailsOnce("connecting to --csi-address=unix:///");
  }

  @Test
  void aProcessThatExitsShowsItsOutput() throws Exception {
    open(env -> ControllerUnderTest.process("sh", "-c", "echo unknown flag; exit 2"));
    assertThatThrownBy(session::checkRandomHistories)
        .hasMessageContainingAll("code 2", "unknown flag");
  }

  @Test
  void aDisabledRuleIsSkippedNotPassed() throws Exception {
    options.disable(UNCHANGED_HEALTH_IS_NOT_WRITTEN);
    openWith(Bug.ALWAYS_WRITES);
    assertThatThrownBy(() -> session.check(REPORTS_ARE_STORED))
        .isInstanceOf(TestAbortedException.class);
  }

  @Test
  void ignoringNewMessagesIsAllowedByDefault() throws Exception {
    options.histories(5);
    openWith(Bug.IGNORES_MESSAGES);
    assertThatCode(
            () -> {
              session.check(ContractRule.ONLY_TRANSITIONS_MOVE_THE_TIME);
              session.checkRandomHistories();
            })
        .doesNotThrowAnyException();
  }
}
