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
 * @param supportsOutages whether the command accepts {@code disconnect-backend} and {@code
 *     reconnect-backend}. The user must declare this, because a script may exit with 0 for an
 *     argument that it does not know
 */
record FaultCommand(String command, boolean supportsOutages, Duration timeout)
    implements FaultInjector {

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
    if (!supportsOutages) {
      throw new UnsupportedOperationException("--inject-outages is not set");
    }
    run("disconnect-backend");
  }

  @Override
  public void reconnectBackend() throws IOException, InterruptedException {
    run("reconnect-backend");
  }

  private void run(String... arguments) throws IOException, InterruptedException {
    // Redirect the command's output to stderr, and pass the arguments as "$@", so that the shell
    // does not interpret a volume ID. The word after the script becomes its $0.
    String script = "exec >&2; " + command + " \"$@\"";
    var words = new ArrayList<>(List.of("/bin/sh", "-c", script, "sh"));
    words.addAll(List.of(arguments));
    Process process = new ProcessBuilder(words).redirectError(Redirect.INHERIT).start();
    try {
      process.getOutputStream().close(); // A command that reads its input would wait for more.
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
