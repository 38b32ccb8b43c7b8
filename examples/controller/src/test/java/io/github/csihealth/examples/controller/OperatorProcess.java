package io.github.csihealth.examples.controller;

import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** An operator in a JVM of its own. Closing it kills the JVM. */
record OperatorProcess(Process process, Path log) implements AutoCloseable {

  /** Runs a main class against this server. The name is its identity in a leader election. */
  static OperatorProcess start(
      Class<?> main, String name, InMemoryApiServer server, Path folder, String... arguments)
      throws IOException {
    Path log = folder.resolve(name + ".log");
    var command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-Dkubeconfig=" + Files.writeString(folder.resolve(name), server.kubeconfig()),
            "-cp",
            System.getProperty("java.class.path"),
            main.getName());
    command.command().addAll(List.of(arguments));
    command.environment().put("HOSTNAME", name);
    return new OperatorProcess(
        command.redirectErrorStream(true).redirectOutput(log.toFile()).start(), log);
  }

  String output() throws IOException {
    return Files.readString(log);
  }

  void assertIsAlive() throws IOException {
    assertThat(process.isAlive()).as(output()).isTrue();
  }

  void awaitOutput(String text) throws Exception {
    while (!output().contains(text)) {
      assertIsAlive();
      Thread.sleep(100);
    }
  }

  /** Sends SIGTERM, and waits for the exit. */
  void terminate() throws Exception {
    process.destroy();
    awaitExitCode();
  }

  void signal(String name) throws Exception {
    Process kill = new ProcessBuilder("kill", "-" + name, Long.toString(process.pid())).start();
    assertThat(kill.waitFor()).isZero();
  }

  int awaitExitCode() throws Exception {
    assertThat(process.waitFor(4, MINUTES)).as("it exits: %s", output()).isTrue();
    return process.exitValue();
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
