package example;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** {@link Uses} prints the same as a native image as on a JVM, without metadata for the SDK. */
@Timeout(600)
class NativeImageTest {
  private static final String JVM = "java example.Uses ";
  private static final String BINARY = "\"$PROJECT/target/uses\" ";

  @TempDir private Path folder;

  private ProcessBuilder shell(String line) {
    var shell = new ProcessBuilder("sh", "-c", "exec " + line).directory(folder.toFile());
    shell.environment().put("PROJECT", Path.of("").toAbsolutePath().toString());
    shell.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    return shell;
  }

  private String run(String line) throws Exception {
    Path out = folder.resolve("out");
    Path err = folder.resolve("err");
    Process process = shell(line).redirectOutput(out.toFile()).redirectError(err.toFile()).start();
    try {
      boolean hasSucceeded = process.waitFor(4, MINUTES) && process.exitValue() == 0;
      assertThat(hasSucceeded)
          .as("%s%n%s%s", line, Files.readString(out), Files.readString(err))
          .isTrue();
      return Files.readString(out);
    } finally {
      process.destroyForcibly();
    }
  }

  /** Runs the program on a JVM and as a binary, and returns their common output. */
  private String assertSameOutputOf(String arguments) throws Exception {
    String expected = run(JVM + arguments);
    assertThat(run(BINARY + arguments)).isEqualTo(expected).doesNotContain("FAILED");
    return expected;
  }

  @Test
  void jsonAndYamlAreReadAndWritten() throws Exception {
    assertThat(assertSameOutputOf("json")).contains("\"status\":\"DataLoss\"");
  }

  @Test
  void messagesArePrintedWithoutSecrets() throws Exception {
    assertThat(assertSameOutputOf("messages")).contains("secrets: ***");
  }

  @Test
  void aDeviceIsReadDirectly() throws Exception {
    run("truncate --size=16M disk");
    String device = run("losetup --find --show disk").strip();
    try {
      assertThat(assertSameOutputOf("device " + device)).contains("REPORTED_HEALTHY");
    } finally {
      run("losetup --detach " + device);
    }
  }

  @Test
  void aDriverIsPolled() throws Exception {
    try (var driver = FakeDriver.start()) {
      driver.setHealth("vol-1", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Slow", ""));
      assertThat(assertSameOutputOf("poll " + driver.endpoint())).contains("Degraded/Slow");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"fabric8-jdk", "fabric8-okhttp", "official"})
  void eachKubernetesClientWorks(String client) throws Exception {
    assertThat(onANewServer(BINARY + client))
        .isEqualTo(onANewServer(JVM + client))
        .contains("Inaccessible/Offline", "version=");
  }

  private String onANewServer(String line) throws Exception {
    try (var server = InMemoryApiServer.start()) {
      server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
      return run(line + " " + server.url());
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"\"$PROJECT/driver/target/driver\"", BINARY + "driver"})
  void aDriverOnEachTransportConforms(String command) throws Exception {
    for (String file : List.of("disks.properties", "faults.sh")) {
      Files.copy(Path.of("driver", file), folder.resolve(file));
    }
    Path log = folder.resolve("log");
    Process driver =
        shell(command + " \"$PWD/csi.sock\" disks.properties disk-1 disk-2 disk-3 >log 2>&1")
            .start();
    try {
      while (driver.isAlive() && !Files.exists(folder.resolve("csi.sock"))) {
        Thread.sleep(100);
      }
      String conformance =
          """
          java -jar "$CSI_HEALTH_SDK/examples/driver-conformance/target/driver-conformance.jar" \
          --endpoint "$PWD/csi.sock" --volume-id disk-1 --volume-id disk-2 --volume-id disk-3 \
          --inject 'sh faults.sh' --inject-outages --fail-on-warnings\
          """;
      assertThat(run(conformance)).contains("The driver conforms");
    } finally {
      driver.destroy();
      driver.waitFor();
      System.out.println(Files.readString(log, UTF_8));
    }
    assertThat(folder.resolve("csi.sock")).doesNotExist();
  }

  /** Netty pools small buffers, so only a large response makes it free one. */
  @Test
  void theDriverTemplateFreesLargeBuffers() throws Exception {
    Files.write(
        folder.resolve("disks"),
        IntStream.range(0, 10_000)
            .mapToObj(i -> String.format(Locale.ROOT, "pvc-%036d=offline", i))
            .toList());
    Process driver =
        shell("\"$PROJECT/driver/target/driver\" \"$PWD/csi.sock\" disks disk-1 >log 2>&1").start();
    try (var socket = UnixChannel.dial(UnixEndpoint.parse(folder.resolve("csi.sock").toString()))) {
      for (int list = 0; list < 20; list++) {
        var response =
            ControllerGrpc.newBlockingStub(socket.channel())
                .withWaitForReady()
                .withDeadlineAfter(4, MINUTES)
                .controllerListVolumeHealth(ControllerListVolumeHealthRequest.getDefaultInstance());
        assertThat(response.getSerializedSize())
            .as("10,000 IDs of 40 bytes each")
            .isGreaterThan(400_000);
      }
    } finally {
      driver.destroy();
      driver.waitFor();
    }
    // A binary that cannot free a buffer logs "Support for Arena.ofShared is not active".
    assertThat(folder.resolve("log")).content().doesNotContain("Arena.ofShared");
  }
}
