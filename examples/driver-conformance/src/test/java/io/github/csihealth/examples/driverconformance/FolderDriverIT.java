package io.github.csihealth.examples.driverconformance;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The packaged command tries the packaged example driver, with the script of the guide. */
@Timeout(600)
@Tag("slow")
class FolderDriverIT {

  @TempDir Path temp;

  @Test
  void theExampleDriverPasses() throws Exception {
    Matcher script =
        Pattern.compile("(?s)```sh\n(volumes=.*?)```")
            .matcher(Files.readString(Path.of("../../docs/driver-conformance.md")));
    assertThat(script.find()).isTrue();
    Path faults = Files.writeString(temp.resolve("faults.sh"), script.group(1));
    Path volumes = temp.resolve("volumes");
    Path socket = temp.resolve("csi.sock");

    Process driver =
        start("../driver/target/driver.jar", "unix://" + socket, volumes.toString(), "--links");
    try {
      while (Files.notExists(socket)) {
        assertThat(driver.isAlive()).isTrue();
        Thread.sleep(20);
      }
      Process command =
          start(
              "target/driver-conformance.jar",
              "--endpoint=unix://" + socket,
              "--inject=sh " + faults + " " + volumes,
              "--inject-outages",
              "--inject-deletions",
              "--inject-data-path-cuts");
      String output = new String(command.getInputStream().readAllBytes());
      assertThat(command.waitFor()).as(output).isZero();
      assertThat(output).doesNotContain("SKIPPED", "WARN", "NOT ENABLED", "not checked");
    } finally {
      driver.destroyForcibly().onExit().join();
    }
  }

  private static Process start(String jar, String... arguments) throws IOException {
    var words = new ArrayList<String>();
    words.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    words.addAll(List.of("--sun-misc-unsafe-memory-access=deny", "-jar", jar));
    words.addAll(List.of(arguments));
    return new ProcessBuilder(words).redirectError(ProcessBuilder.Redirect.INHERIT).start();
  }
}
