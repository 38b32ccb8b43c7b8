package io.github.csihealth;

import static io.github.csihealth.ProjectFiles.ROOT;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How {@code .ci/nightly} chooses steps and reports them, in a copy with stubs for its commands.
 */
@EnabledOnOs(OS.LINUX)
@Tag("slow")
class NightlyScriptTest {
  private static final int SUCCESS = 0;
  private static final int A_STEP_FAILED = 1;
  private static final int USAGE_ERROR = 2;

  @TempDir private Path copy;

  @BeforeEach
  void copyTheScript() throws IOException {
    Path ci = Files.createDirectories(copy.resolve(".ci"));
    Files.copy(ROOT.resolve(".ci/nightly"), ci.resolve("nightly"));
    Files.copy(ROOT.resolve(".ci/steps"), ci.resolve("steps"));
    // Steps that run .ci/test pass, as poller-1 does. Those that run mvn fail, as controllers does.
    Files.createSymbolicLink(ci.resolve("test"), Path.of("/bin/true"));
    Files.createSymbolicLink(ci.resolve("mvn"), Path.of("/bin/false"));
  }

  /** Asserts the exit code, and returns the output without durations and padding. */
  private String run(String arguments, int exitCode) throws Exception {
    Process script =
        new ProcessBuilder("sh", "-c", "PATH=$PWD/.ci:$PATH bash .ci/nightly " + arguments)
            .directory(copy.toFile())
            .redirectErrorStream(true)
            .start();
    String output = new String(script.getInputStream().readAllBytes(), UTF_8);
    assertThat(script.waitFor()).as(output).isEqualTo(exitCode);
    return output.replaceAll(" +\\d+ s ", "").replaceAll(" +", " ");
  }

  @Test
  void itGoesOnAfterAFailureAndRunsNoStepWithoutWhatItNeeds() throws Exception {
    assertThat(run("controllers poller-1 javadoc version", A_STEP_FAILED))
        .containsSubsequence(
            "FAILED controllers", "passed poller-1", "NOT RUN javadoc", "NOT RUN version")
        .contains("NOT RUN version: because 'build jars' failed")
        .containsOnlyOnce("FAILED build jars");
  }

  @Test
  void itContinuesFromAStep() throws Exception {
    // The step controllers, which would fail, comes before poller-2.
    assertThat(run("--from poller-2 controllers poller-2 poller-3", SUCCESS))
        .contains("all passed", "passed poller-2", "passed poller-3");
  }

  @Test
  void itListsTheStepsWithTheirParts() throws Exception {
    assertThat(run("--list --percent 5", SUCCESS))
        .startsWith("checks controllers")
        .as("5 percent of the script's 100,000 histories")
        .contains(" 5000 simulated");
  }

  @Test
  void eachClassWithNightlyTestsHasAStep() throws IOException {
    var tagged = new ArrayList<String>();
    for (Path file : ProjectFiles.under(ROOT)) {
      String name = file.getFileName().toString();
      if (name.endsWith(".java") && Files.readString(file).contains("@Tag(\"nightly\")")) {
        tagged.add(name.replace(".java", ""));
      }
    }
    String script = Files.readString(ROOT.resolve(".ci/nightly"));
    String mutationProfile = Files.readString(ROOT.resolve("csi-health-testkit/pom.xml"));
    // A class may also run under PIT, which the script starts with a profile of that POM.
    List<String> named = List.of((script + mutationProfile).split("\\W+"));

    assertThat(tagged).isNotEmpty();
    assertThat(tagged.stream().filter(test -> !named.contains(test)))
        .as("tests that need a step in .ci/nightly")
        .isEmpty();
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "poller", // Only the beginning of a step's name.
        "--from", // It needs a step.
        "--from nothing", // There is no such step.
        "--from two-cpus checks", // That step comes after the part "checks".
        "--percent 0" // The minimum is 1.
      })
  void aWrongChoiceRunsNothing(String arguments) throws Exception {
    assertThat(run(arguments, USAGE_ERROR))
        .contains("Usage: nightly", "--list")
        .doesNotContain("==>");
  }
}
