package io.github.csihealth.examples.driverconformance;

import io.github.csihealth.testkit.conformance.FaultInjector;
import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Injects and repairs faults by running a shell command.
 *
 * @param extras the optional actions that the user has enabled. Each needs its own option, because
 *     a script may exit with 0 for an action that it does not know
 */
record FaultCommand(String command, Set<Extra> extras, Duration timeout) implements FaultInjector {

  /** A kind of fault that the command is run for only if the user passes its option. */
  enum Extra {
    OUTAGES("--inject-outages"),
    DELETIONS("--inject-deletions"),
    DATA_PATH_CUTS("--inject-data-path-cuts");

    final String option;

    Extra(String option) {
      this.option = option;
    }
  }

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
    require(Extra.OUTAGES);
    run("disconnect-backend");
  }

  @Override
  public void reconnectBackend() throws IOException, InterruptedException {
    run("reconnect-backend");
  }

  @Override
  public void deleteOnBackend(String volumeId) throws IOException, InterruptedException {
    require(Extra.DELETIONS);
    run("delete-on-backend", volumeId);
  }

  @Override
  public void cutDataPath() throws IOException, InterruptedException {
    require(Extra.DATA_PATH_CUTS);
    run("cut-data-path");
  }

  @Override
  public void restoreDataPath() throws IOException, InterruptedException {
    run("restore-data-path");
  }

  private void require(Extra extra) {
    if (!extras.contains(extra)) {
      throw new UnsupportedOperationException(extra.option + " is not set");
    }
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
