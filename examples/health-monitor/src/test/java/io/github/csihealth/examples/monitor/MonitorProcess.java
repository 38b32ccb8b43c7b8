package io.github.csihealth.examples.monitor;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Suppliers;
import io.github.csihealth.csi.unix.UnixEndpoint;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** The packaged monitor in a process of its own. */
public final class MonitorProcess {

  private static final Supplier<Path> CLASS_DATA =
      Suppliers.memoize(MonitorProcess::archiveClasses);

  private final Process process;
  private final Path folder;

  private MonitorProcess(Process process, Path folder) {
    this.process = process;
    this.folder = folder;
  }

  /** Starts it beside this driver, with this time between two polls. */
  public static MonitorProcess start(
      String kubeconfig, UnixEndpoint driver, Duration interval, String... flags)
      throws IOException {
    return start(Launcher.TESTED, kubeconfig, driver, interval, flags);
  }

  /** Starts this monitor, which may be of another version. */
  public static MonitorProcess start(
      Launcher launcher, String kubeconfig, UnixEndpoint driver, Duration interval, String... flags)
      throws IOException {
    var command = new ArrayList<>(command(launcher, "run"));
    command.add("--csi-address=" + driver);
    command.add("--list-volumes-interval=" + interval.toMillis() + "ms");
    command.add("--monitor-interval=" + interval.toMillis() + "ms");
    command.add("--kube-api-qps=1000");
    command.add("--kube-api-burst=1000");
    command.addAll(Arrays.asList(flags));
    return start(command, kubeconfig);
  }

  /** Starts any command of the monitor that takes a kubeconfig. */
  public static MonitorProcess start(List<String> command, String kubeconfig) throws IOException {
    Path folder = Files.createTempDirectory(Path.of("target"), "monitor");
    var words = new ArrayList<>(command);
    words.add("--kubeconfig=" + Files.writeString(folder.resolve("kubeconfig"), kubeconfig));
    Process process =
        new ProcessBuilder(words)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("output").toFile())
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    return new MonitorProcess(process, folder);
  }

  /** The current jar gets a class data archive, which saves a third of the CPU time of a start. */
  public static List<String> command(Launcher launcher, String... arguments) {
    if (launcher.equals(Launcher.JAR)) {
      return launcher.command(List.of("-XX:SharedArchiveFile=" + CLASS_DATA.get()), arguments);
    }
    return launcher.command(List.of(), arguments);
  }

  /** Uses the training run of the image. Without the archive, a JVM only starts more slowly. */
  private static Path archiveClasses() {
    Path archive = Path.of("target/tests.jsa");
    try {
      Files.deleteIfExists(archive);
      new ProcessBuilder(
              "java",
              "@jvm.options",
              "-XX:ArchiveClassesAtExit=" + archive,
              "-cp",
              Launcher.JAR.file().toString(),
              "io.github.csihealth.examples.monitor.AotTraining")
          .redirectErrorStream(true)
          .redirectOutput(Path.of("target/tests.jsa.log").toFile())
          .start()
          .onExit()
          .join();
      return archive;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  public String output() {
    try {
      return Files.readString(folder.resolve("output"), UTF_8);
    } catch (IOException e) {
      return "not readable: " + e;
    }
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /** Waits for what the monitor does. Fails with its output if it ends before. */
  public void until(String what, BooleanSupplier isSo) {
    try {
      eventually(
          what,
          () -> {
            boolean isDone = isSo.getAsBoolean();
            assertThat(isDone || process.isAlive()).as("the monitor runs").isTrue();
            return isDone;
          });
    } catch (AssertionError e) {
      throw new AssertionError("not so: " + what + "\n" + output(), e);
    }
  }

  /** Waits for the process to end by itself. */
  public int exitCode() throws InterruptedException {
    try {
      eventually("the monitor exits", () -> !process.isAlive());
    } catch (AssertionError e) {
      throw new AssertionError("it does not end: " + output(), e);
    }
    return process.waitFor();
  }

  /** Ends it by SIGTERM, unless it has exited. Fails if its shutdown does not complete. */
  public void stop() throws InterruptedException {
    if (!process.isAlive()) {
      return;
    }
    int earlierOutput = output().length();
    process.destroy();
    try {
      exitCode();
    } finally {
      kill();
    }
    // A shutdown that hangs also ends in an exit, after the grace period, but without this line.
    assertThat(output().substring(earlierOutput)).as("the log after SIGTERM").contains("stopped");
  }

  /** Ends it at once. */
  public void kill() {
    process.destroyForcibly().onExit().join();
  }

  /** Sends it a signal, such as {@code STOP}. */
  public void signal(String name) throws IOException, InterruptedException {
    new ProcessBuilder("kill", "-" + name, Long.toString(process.pid())).start().waitFor();
  }
}
