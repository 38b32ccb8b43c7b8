package io.github.csihealth.examples.remediator;

import static org.junit.jupiter.api.Assumptions.abort;

import io.github.csihealth.testkit.apiserver.ControlPlane;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** A POSIX shell whose PATH has only a few standard tools, and a kubectl that a test can stop. */
enum Shell {
  DASH,
  BUSYBOX;

  /** Lets a script run to its end. */
  static final String NO_INTERRUPT = "";

  /** Interrupts a script after its first write, because the arguments of each contain a space. */
  static final String ANY_WRITE = " ";

  private static final List<String> TOOLS =
      List.of("awk", "cat", "date", "grep", "paste", "sed", "sleep", "sort", "tr");

  /**
   * Logs each write, and kills the calling script after one that contains $INTERRUPT. It first runs
   * the file {@code wrapper}, if a test has written one.
   */
  private static final String KUBECTL =
      """
      #!/bin/sh
      [ ! -e "$HOME/wrapper" ] || . "$HOME/wrapper"
      # Reads and dry runs are passed on without being logged.
      case " $*" in
        *" get "* | *" can-i "* | *--dry-run=[cs]*) exec "$REAL_KUBECTL" "$@" ;;
      esac
      echo "$*" >>"$WRITES"
      "$REAL_KUBECTL" "$@" || exit
      # An empty $INTERRUPT becomes "never", which no call contains.
      case "$*" in *"${INTERRUPT:-never}"*) kill -KILL "$SCRIPT_PID" ;; esac
      """;

  /**
   * What a script has done.
   *
   * @param writes the arguments of each call of kubectl that could change the cluster
   */
  record Result(int exitCode, String output, String writes) {}

  /** Finds a program on the PATH, or skips the test. */
  static Path installed(String program) {
    for (String folder : System.getenv("PATH").split(File.pathSeparator, -1)) {
      if (Files.isExecutable(Path.of(folder, program))) {
        return Path.of(folder, program);
      }
    }
    return abort("%1$s is not installed. To install it: .ci/setup %1$s".formatted(program));
  }

  /**
   * Runs {@code sh} with these arguments, while the cluster runs too.
   *
   * @param folder holds the tools and kubectl's cache
   * @param interrupt kills the script after the first write whose arguments contain this text; or
   *     {@link #NO_INTERRUPT}
   */
  Result run(
      ControlPlane cluster,
      String kubeconfig,
      Path folder,
      String interrupt,
      List<String> arguments)
      throws IOException, InterruptedException {
    Path bin = linkTools(folder.resolve(name()));
    Path writes = Files.writeString(folder.resolve("writes"), "");
    var command = new ArrayList<>(List.of(bin.resolve("sh").toString(), "-c"));
    // The exec keeps the process ID, so that the kubectl above can kill the script.
    command.addAll(List.of("export SCRIPT_PID=$$; exec sh \"$@\"", "sh"));
    command.addAll(arguments);
    var builder = new ProcessBuilder(command).redirectErrorStream(true);
    Map<String, String> environment = builder.environment();
    environment.clear();
    environment.put("PATH", bin.toString());
    environment.put("HOME", folder.toString());
    environment.put("WRITES", writes.toString());
    environment.put("REAL_KUBECTL", System.getenv(KubeApiServer.ASSETS) + "/kubectl");
    environment.put(
        "KUBECONFIG", Files.writeString(folder.resolve("kubeconfig"), kubeconfig).toString());
    environment.put("INTERRUPT", interrupt);
    environment.put("GOGC", "400"); // Each kubectl is short-lived, and starts faster this way.
    Path output = folder.resolve("output");
    Process process = builder.redirectOutput(output.toFile()).start();
    try {
      cluster.await(() -> !process.isAlive());
    } finally {
      process.destroyForcibly();
    }
    return new Result(process.exitValue(), Files.readString(output), Files.readString(writes));
  }

  private Path linkTools(Path bin) throws IOException {
    Path shell = installed(this == BUSYBOX ? "busybox" : "dash");
    if (Files.exists(bin)) {
      return bin;
    }
    Files.createDirectory(bin);
    Files.createSymbolicLink(bin.resolve("sh"), shell);
    for (String tool : TOOLS) {
      Files.createSymbolicLink(bin.resolve(tool), program(tool));
    }
    Path kubectl = Files.writeString(bin.resolve("kubectl"), KUBECTL);
    Files.setPosixFilePermissions(kubectl, PosixFilePermissions.fromString("rwx------"));
    return bin;
  }

  /** BusyBox is one binary that acts as the program after which its link is named. */
  private Path program(String name) {
    if (this == BUSYBOX) {
      return installed("busybox");
    }
    return installed(name);
  }
}
