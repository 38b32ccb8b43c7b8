package io.github.csihealth.examples.remediator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FlagsTest {
  @Test
  void itIsADryRunWithoutAct() {
    var trustingNothing = new HeartbeatPolicy(Set.of(), Set.of());
    assertThat(Flags.parse())
        .isEqualTo(new Flags(/* isDryRun= */ true, Duration.ofMinutes(10), trustingNothing));
    assertThat(Flags.parse("--act", "--settle-time=1h30m", "--heartbeat-namespace=a"))
        .isEqualTo(
            new Flags(
                /* isDryRun= */ false,
                Duration.ofMinutes(90),
                new HeartbeatPolicy(Set.of("a"), Set.of())));
    assertThat(Flags.parse("--settle-time", "30s", "--dry-run"))
        .isEqualTo(new Flags(/* isDryRun= */ true, Duration.ofSeconds(30), trustingNothing));
  }

  @Test
  void actBesideDryRunIsRejected() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Flags.parse("--dry-run", "--act", "--heartbeat-namespace=storage"))
        .withMessage("--act contradicts --dry-run; remove one of them");
  }

  @Test
  void severalNamespacesCanBeTrusted() {
    var flags = Flags.parse("--heartbeat-namespace=a", "--heartbeat-namespace", "b");
    assertThat(flags.heartbeats()).isEqualTo(new HeartbeatPolicy(Set.of("a", "b"), Set.of()));
  }

  @Test
  void severalDriversCanBeTrustedWithoutAHeartbeat() {
    var flags =
        Flags.parse("--act", "--trust-without-heartbeat=a.io", "--trust-without-heartbeat", "b.io");
    assertThat(flags.heartbeats()).isEqualTo(new HeartbeatPolicy(Set.of(), Set.of("a.io", "b.io")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"--act", "--trust-without-heartbeat", "--trust-without-heartbeat=a,b"})
  void missingOrInvalidTrustIsRejected(String flag) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Flags.parse(flag))
        .withMessageContaining("--trust-without-heartbeat");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"--heartbeat-namespace", "--heartbeat-namespace=", "--heartbeat-namespace=a,b"})
  void heartbeatFlagsNeedANamespace(String flag) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Flags.parse(flag, "--act"))
        .withMessageContaining("--heartbeat-namespace");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--settle-time", "--settle-time=-5m", "--settle-time=10", "--settle"})
  void aMistakeIsNamed(String flag) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Flags.parse("--act", flag))
        .withMessageContaining("--settle");
  }

  @Test
  void theUsageNamesEachFlag() {
    assertThat(Flags.USAGE)
        .contains(
            "--act",
            "--dry-run",
            "--settle-time",
            "--heartbeat-namespace",
            "--trust-without-heartbeat");
  }
}
