package io.github.csihealth.endtoend;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Real file systems in memory, made and broken with the functions of {@code disks.sh}. */
final class Disks implements AutoCloseable {

  /** The mount namespace that {@code .ci/end-to-end} has left. */
  private static final String OUTER_NAMESPACE = "OUTER_MOUNT_NAMESPACE";

  private final Path folder;

  Disks(Path folder) throws IOException {
    assertThat(System.getenv(OUTER_NAMESPACE))
        .as("run this test with .ci/end-to-end, in a private mount namespace")
        .isNotNull()
        .isNotEqualTo(Files.readSymbolicLink(Path.of("/proc/self/ns/mnt")).toString());
    this.folder = Files.createDirectories(folder);
    run("mount -t tmpfs tmpfs \"$PWD\"");
  }

  Path path(String name) {
    return folder.resolve(name);
  }

  /** Runs shell commands in the folder, and returns their output. They must succeed. */
  String run(String commands, Object... arguments) {
    var command =
        new ArrayList<>(
            List.of(
                "bash",
                "-ec",
                "source \"$0\"; " + commands,
                Resources.path("disks.sh").toString()));
    Stream.of(arguments).map(Object::toString).forEach(command::add);
    try {
      Process shell =
          new ProcessBuilder(command).directory(folder.toFile()).redirectErrorStream(true).start();
      String output = new String(shell.getInputStream().readAllBytes(), UTF_8);
      assertThat(shell.onExit().join().exitValue()).as("%s%n%s", commands, output).isZero();
      return output;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void close() {
    run("clean_up");
  }
}
