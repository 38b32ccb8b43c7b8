package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.StandardErrorCapture;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** A warning of {@link DriverConformanceTest} reaches whoever runs the build. */
@Isolated("It replaces standard error.")
class WarningsTest {
  private static final String RULE =
      "ControllerGetVolumeHealth reports no conditions of a healthy volume";

  @AutoClose
  private final FakeDriver fake =
      FakeDriver.start()
          .setHealth("vol-1", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "AllGood", ""));

  private void runRuleFailingOnWarningsOf(String strictRule) throws Throwable {
    var suite =
        new DriverConformanceTest() {
          @Override
          protected DriverConformance driver() {
            return DriverConformance.of(fake.channel()).volumes(List.of("vol-1"));
          }

          @Override
          protected boolean failsOnWarning(RuleResult warning) {
            return warning.rule().equals(strictRule);
          }
        };
    try (var tests = suite.rules(entries -> {})) {
      tests
          .filter(test -> test.getDisplayName().equals(RULE))
          .findFirst()
          .orElseThrow()
          .getExecutable()
          .execute();
    }
  }

  @Test
  void aToleratedWarningIsPrinted() throws Throwable {
    try (var stderr = new StandardErrorCapture()) {
      runRuleFailingOnWarningsOf("another rule");

      assertThat(stderr.text()).contains("WARN", RULE, "AllGood");
    }
  }

  @Test
  void aTestClassCanFailOnAWarning() {
    assertThatThrownBy(() -> runRuleFailingOnWarningsOf(RULE))
        .isInstanceOf(AssertionError.class)
        .hasMessageContainingAll(RULE, "AllGood");
  }
}
