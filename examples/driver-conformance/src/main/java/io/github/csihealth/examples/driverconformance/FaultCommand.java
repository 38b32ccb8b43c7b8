package io.github.csihealth.examples.driverconformance;

import io.github.csihealth.testkit.conformance.FaultInjector;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Injects and repairs faults by running a shell command.
 *
 * @param hasOutages whether the command knows the arguments for a backend outage. Its exit code
 *     cannot show that, since a script may ignore an unknown argument or take it for a repair
 */
record FaultCommand(String command, boolean hasOutages, Duration timeout) implements FaultInjector {

  FaultCommand {
    if (System.getProperty("os.name").startsWith("Windows")) {
      throw new IllegalArgumentException(
          "--inject needs /bin/sh, which Windows lacks: to inject faults, extend DriverConformanceTest in a JUnit test");
    }
  }

  @Override
  public void degradeVolume(String volumeId) throws IOException, InterruptedException {
    run("degrade", volumeId);
  }

  @Override
  public void recoverVolume(String volumeId) throws IOException, InterruptedException {
    run("recover", volumeId);
  }

  @Override
  public void degradeStorage() throws IOException, InterruptedException {
    run("degrade-storage");
  }

  @Override
  public void recoverStorage() throws IOException, InterruptedException {
    run("recover-storage");
  }

  @Override
  public void disconnectBackend() throws IOException, InterruptedException {
    if (!hasOutages) {
      throw new UnsupportedOperationException("--inject-outages is not set");
    }
    run("disconnect-backend");
  }

  @Override
  public void reconnectBackend() throws IOException, InterruptedException {
    run("reconnect-backend");
  }

  private void run(String... arguments) throws IOException, InterruptedException {
    // Volume IDs are passed as positional arguments, so the shell does not interpret them.
    var words = new ArrayList<>(List.of("/bin/sh", "-c", "exec >&2; " + command + " \"$@\"", "sh"));
    words.addAll(List.of(arguments));
    Process process = new ProcessBuilder(words).redirectError(Redirect.INHERIT).start();
    try {
      if (!process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        throw new IOException("--inject " + arguments[0] + " took longer than " + timeout);
      }
    } finally {
      process.descendants().forEach(ProcessHandle::destroyForcibly);
      process.destroyForcibly();
    }
    if (process.exitValue() != 0) {
      throw new IOException("--inject " + arguments[0] + " exited with " + process.exitValue());
    }
  }
}
