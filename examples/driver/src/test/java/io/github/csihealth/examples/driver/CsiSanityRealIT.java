package io.github.csihealth.examples.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs csi-sanity, the tests of the Kubernetes project for CSI drivers, on the driver. */
class CsiSanityRealIT {

  @TempDir Path temp;

  @Test
  void theDriverPassesAndItsHealthIsTested() throws Exception {
    String program = System.getenv("CSI_SANITY");
    assumeTrue(program != null, "CSI_SANITY does not name the program that .ci/build-tools builds");

    Path output = temp.resolve("output");
    try (var driver = new FolderDriverFixture(temp)) {
      Process process =
          new ProcessBuilder(
                  program,
                  "--csi.endpoint=" + driver.endpoint(),
                  "--csi.mountdir=" + temp.resolve("mount"),
                  "--csi.stagingdir=" + temp.resolve("staging"),
                  "--ginkgo.json-report=" + temp.resolve("report.json"),
                  "--ginkgo.no-color")
              .redirectErrorStream(true)
              .redirectOutput(output.toFile())
              .start();
      try {
        assertThat(process.waitFor(5, TimeUnit.MINUTES)).isTrue();
      } finally {
        process.destroyForcibly().onExit().join();
      }
      assertThat(process.exitValue()).as(Files.readString(output)).isZero();
      assertThat(statesOfHealthTests())
          .as("the six health tests of csi-sanity")
          .hasSize(6)
          .allMatch(state -> state.equals("passed"));
    }
  }

  private List<String> statesOfHealthTests() throws IOException {
    var states = new ArrayList<String>();
    for (JsonNode suite : new ObjectMapper().readTree(temp.resolve("report.json").toFile())) {
      for (JsonNode test : suite.path("SpecReports")) {
        if (test.path("ContainerHierarchyTexts").toString().contains("Health")) {
          states.add(test.path("State").asText());
        }
      }
    }
    return states;
  }
}
