package io.github.csihealth.examples.monitor.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.LoggingProgram;
import io.github.csihealth.examples.monitor.Program;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

/** What the program prints, and that it prints nothing else. */
@Isolated("Other tests log to standard error.")
@Timeout(600)
class OutputTest {

  @ParameterizedTest
  @ValueSource(strings = {"--help", "run --help", "run -help", "status --help", "demo --help"})
  void helpGoesToStandardOutput(String arguments) {
    Program program = LoggingProgram.run(arguments.split(" "));
    assertThat(program.code()).isZero();
    assertThat(program.out()).startsWith("Usage: health-monitor").doesNotContain("log_dir");
    assertThat(program.err()).isEmpty();
  }

  @Test
  void theDemoShowsFaultsAndRecoveries() {
    Program program = LoggingProgram.run("demo");
    assertThat(program.code()).as(program.out()).isZero();
    assertThat(program.err()).isEmpty();
    assertThat(program.out())
        .containsSubsequence(
            "An admin deletes the volume of orders",
            "  PVC shop/orders: Inaccessible/VolumeNotFound",
            "The driver's list call fails",
            "  PVC shop/media: healthy",
            "  PVC shop/orders: healthy")
        .doesNotContain("not as expected");
  }

  @Test
  @Tag("slow")
  void theDemoWorksWithoutTheFeatureGateAndWithAnOlderDriver() {
    Program program = LoggingProgram.run("demo", "--today");
    assertThat(program.code()).as(program.out()).isZero();
    assertThat(program.out())
        .containsSubsequence(
            "  PVC shop/orders: Degraded/VolumeConditionAbnormal: VolumeNotFound: no such volume",
            "  PVC shop/orders: healthy");
  }

  @Test
  void theDemoBlamesOnlyTheStepThatFailed() {
    var steps = new AtomicInteger();
    var out = new StringWriter();
    // The second step does not get its expected result.
    var demo = new CommandLine(new DemoCommand(result -> steps.incrementAndGet() != 2));

    assertThat(demo.setOut(new PrintWriter(out)).execute()).isEqualTo(1);
    assertThat(out.toString()).containsOnlyOnce("not as expected");
  }
}
