package io.github.csihealth.examples.monitor.kubernetes;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** A credential plugin that needs no shell. It prints the file {@code output} of a folder. */
final class FakePlugin {
  enum Behavior {
    SUCCEEDS,
    FAILS,
    PRINTS_FOREVER,
    /** Saves the variable KUBERNETES_EXEC_INFO in the file {@code info}, and then succeeds. */
    RECORDS_ITS_INPUT,
    HANGS,
    HANGS_WITHOUT_STDOUT,
    /** Starts a child that hangs, and saves its process ID in the file {@code pid}. */
    WAITS_FOR_A_CHILD
  }

  static final String JAVA = Path.of(System.getProperty("java.home"), "bin", "java").toString();

  private FakePlugin() {}

  static List<String> javaArguments(Behavior behavior, Path folder) throws Exception {
    var classes = FakePlugin.class.getProtectionDomain().getCodeSource().getLocation().toURI();
    return List.of(
        "-Xlog:disable", // The JVM would print its warnings on standard output.
        "-cp",
        Path.of(classes).toString(),
        FakePlugin.class.getName(),
        behavior.name(),
        folder.toString());
  }

  public static void main(String[] args) throws Exception {
    Path folder = Path.of(args[1]);
    switch (Behavior.valueOf(args[0])) {
      case SUCCEEDS -> print(folder);
      case FAILS -> {
        print(folder);
        System.exit(3);
      }
      case PRINTS_FOREVER -> {
        String output = Files.readString(folder.resolve("output")).repeat(1000);
        while (!System.out.checkError()) {
          System.out.print(output);
        }
      }
      case RECORDS_ITS_INPUT -> {
        // This hangs unless the caller closes standard input, and any input spoils the output.
        System.in.transferTo(System.out);
        Files.writeString(folder.resolve("info"), System.getenv("KUBERNETES_EXEC_INFO"));
        print(folder);
      }
      case HANGS -> Thread.sleep(600_000);
      case HANGS_WITHOUT_STDOUT -> {
        System.out.close();
        Thread.sleep(600_000);
      }
      case WAITS_FOR_A_CHILD -> waitForAChild(folder);
    }
  }

  private static void print(Path folder) throws Exception {
    System.out.print(Files.readString(folder.resolve("output")));
    System.out.flush();
  }

  private static void waitForAChild(Path folder) throws Exception {
    var builder = new ProcessBuilder(JAVA);
    builder.command().addAll(javaArguments(Behavior.HANGS, folder));
    Process child = builder.start();
    // The move keeps a test from reading a half-written file.
    Path pid = Files.writeString(folder.resolve("tmp"), Long.toString(child.pid()));
    Files.move(pid, folder.resolve("pid"));
    child.waitFor();
  }
}
