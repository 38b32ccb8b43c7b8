package io.github.csihealth.examples.scaler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class FlagsTest {

  @Test
  void onlyActEndsTheDryRun() {
    assertThat(Flags.parse().isDryRun()).isTrue();
    assertThat(Flags.parse("--dry-run").isDryRun()).isTrue();
    assertThat(Flags.parse("--act", "--heartbeat-namespace=storage").isDryRun()).isFalse();
  }

  @Test
  void actBesideDryRunIsRejected() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Flags.parse("--dry-run", "--act", "--heartbeat-namespace=storage"))
        .withMessage("--act contradicts --dry-run; remove one of them");
  }

  @Test
  void theFlagsForTrustCanBeRepeatedInEitherSyntax() {
    assertThat(
            Flags.parse(
                "--heartbeat-namespace=a",
                "--heartbeat-namespace",
                "b",
                "--trust-without-heartbeat=c.example.com",
                "--trust-without-heartbeat",
                "d"))
        .isEqualTo(new Flags(/* isDryRun= */ true, Set.of("a", "b"), Set.of("c.example.com", "d")));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "--act | --act needs --heartbeat-namespace",
        "--heartbeat-namespace | must name one namespace",
        "--heartbeat-namespace=a,b | must name one namespace",
        "--trust-without-heartbeat= | must name one CSI driver",
        "--trust-without-heartbeat=a,b | must name one CSI driver",
        "--force | unknown argument: --force"
      })
  void aSetupThatCannotWorkIsRejected(String argument, String message) {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> Flags.parse(argument))
        .withMessageContaining(message);
  }
}
