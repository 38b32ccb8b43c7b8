package io.github.csihealth.examples.remediator;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** Runs ShellCheck, if it is installed. {@code .ci/run} fails if this test is skipped. */
class GoBackLintRealTest {

  @Test
  void shellCheckFindsNothing() throws Exception {
    String shellCheck = Shell.installed("shellcheck").toString();
    Process process =
        new ProcessBuilder(shellCheck, "--norc", "go-back").redirectErrorStream(true).start();
    String findings = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(findings).isZero();
  }
}
