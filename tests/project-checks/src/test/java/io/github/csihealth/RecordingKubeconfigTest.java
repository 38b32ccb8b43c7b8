package io.github.csihealth;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;

@EnabledOnOs(OS.LINUX)
class RecordingKubeconfigTest {

  private record Result(int exitCode, String output) {}

  /** Finds the cluster as a careless test would, and connects to it. */
  static final class CarelessClient {
    public static void main(String[] args) throws IOException {
      URI server = URI.create(Config.autoConfigure(null).getMasterUrl());
      try (var socket = new Socket(server.getHost(), server.getPort())) {
        socket.getInputStream().read();
      }
    }
  }

  @Test
  void aCommandThatUsesTheClusterFails() throws Exception {
    Result result = runRecorded(java(CarelessClient.class));

    assertThat(result.exitCode()).isEqualTo(1);
    assertThat(result.output())
        .contains("the credential plugin was run", "the API server got a connection");
  }

  @Test
  void anyOtherCommandKeepsItsExitCode() throws Exception {
    assertThat(runRecorded(List.of("sh", "-c", "exit 7")).exitCode()).isEqualTo(7);
  }

  private static Result runRecorded(List<String> command) throws Exception {
    var recorded = new ArrayList<>(java(RecordingKubeconfig.class));
    recorded.addAll(command);
    var builder = new ProcessBuilder(recorded).redirectErrorStream(true);
    builder.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    Process process = builder.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    return new Result(process.waitFor(), output);
  }

  private static List<String> java(Class<?> main) {
    return List.of(Path.of(System.getProperty("java.home"), "bin/java").toString(), main.getName());
  }
}
