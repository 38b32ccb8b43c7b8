package io.github.csihealth.examples.remediator;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class FlagsTest {
  private static final HeartbeatPolicy DEFAULT_HEARTBEATS =
      new HeartbeatPolicy(Set.of(), /* isRequired= */ false);

  @Test
  void itIsADryRunUnlessActIsTheLastMode() {
    assertThat(Flags.parse())
        .isEqualTo(new Flags(/* isDryRun= */ true, Duration.ofMinutes(10), DEFAULT_HEARTBEATS));
    assertThat(Flags.parse("--act", "--settle-time=1h30m"))
        .isEqualTo(new Flags(/* isDryRun= */ false, Duration.ofMinutes(90), DEFAULT_HEARTBEATS));
    assertThat(Flags.parse("--settle-time", "30s", "--act", "--dry-run"))
        .isEqualTo(new Flags(/* isDryRun= */ true, Duration.ofSeconds(30), DEFAULT_HEARTBEATS));
  }

  @Test
  void severalNamespacesCanBeTrusted() {
    var flags =
        Flags.parse("--heartbeat-namespace=a", "--require-heartbeat", "--heartbeat-namespace", "b");
    assertThat(flags.heartbeats())
        .isEqualTo(new HeartbeatPolicy(Set.of("a", "b"), /* isRequired= */ true));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "--require-heartbeat",
        "--heartbeat-namespace",
        "--heartbeat-namespace=",
        "--heartbeat-namespace=a,b"
      })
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
            "--act", "--dry-run", "--settle-time", "--heartbeat-namespace", "--require-heartbeat");
  }
}
