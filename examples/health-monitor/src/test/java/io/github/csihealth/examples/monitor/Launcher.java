package io.github.csihealth.examples.monitor;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Starts the packaged monitor, as a jar or as a native binary. With {@code -Dcsihealth.native}, the
 * tests run the binary that {@code -Pnative} has built.
 */
public record Launcher(Path file) {
  public static final String NATIVE_PROPERTY = "csihealth.native";
  public static final Launcher JAR = new Launcher(Path.of("target/health-monitor.jar"));
  public static final Launcher BINARY = new Launcher(Path.of("target/health-monitor"));
  public static final Launcher TESTED = Boolean.getBoolean(NATIVE_PROPERTY) ? BINARY : JAR;

  public boolean isNative() {
    return equals(BINARY);
  }

  /**
   * Returns a command line.
   *
   * @param options options of the JVM. The binary takes {@code -Xmx} and {@code -D} too
   */
  public List<String> command(List<String> options, String... arguments) {
    var command = new ArrayList<String>();
    if (isNative()) {
      command.add(file.toString());
      command.addAll(options);
    } else {
      command.addAll(List.of("java", "@jvm.options"));
      command.addAll(options);
      command.addAll(List.of("-jar", file.toString()));
    }
    command.addAll(List.of(arguments));
    return command;
  }
}
