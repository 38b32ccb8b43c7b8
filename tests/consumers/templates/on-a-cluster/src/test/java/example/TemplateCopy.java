package example;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import io.github.csihealth.testkit.support.Ports;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** A template in a folder outside of the repository, and the commands of its README. */
final class TemplateCopy {
  /** A running script. Only the Spring template listens on {@code springPort}. */
  record Program(Process process, Path log, int springPort) {
    String output() {
      return contentOf(log.toFile());
    }

    /** Returns the HTTP status of a page, or 0 if the program does not respond. */
    int springStatusOf(String path) {
      try {
        var url = URI.create("http://127.0.0.1:" + springPort + path).toURL();
        return ((HttpURLConnection) url.openConnection()).getResponseCode();
      } catch (IOException e) {
        return 0;
      }
    }

    /** Waits for this exit code, and returns the output. */
    String exitsWith(int code) throws InterruptedException {
      assertThat(process.waitFor()).as("the exit code").isEqualTo(code);
      return output();
    }

    void terminate() throws InterruptedException {
      process.destroy();
      exitsWith(143); // 128 + SIGTERM
    }
  }

  /** Where {@code setup.groovy} has copied the templates of {@code examples/standalone}. */
  private static final Path ORIGINALS = Path.of("unchanged");

  final Path folder;

  /** The README's blocks of shell commands that no test has taken yet. */
  private final List<String> unusedCommands;

  private final List<Program> programs = new ArrayList<>();

  TemplateCopy(String name, Path parent) throws IOException {
    folder = parent.resolve(name);
    Path template = ORIGINALS.resolve(name);
    try (var files = Files.walk(template)) {
      for (Path file : files.toList()) {
        Files.copy(file, folder.resolve(template.relativize(file)));
      }
    }
    unusedCommands = new ArrayList<>(blocks("sh"));
  }

  /** Takes the README's next block of shell commands, which must contain this text. */
  String takeCommand(String text) {
    String command = unusedCommands.remove(0);
    assertThat(command).as("the next block of the README").contains(text);
    return command;
  }

  void assertAllCommandsWereTaken() {
    assertThat(unusedCommands).as("the commands that did not run").isEmpty();
  }

  List<String> blocks(String language) throws IOException {
    return Pattern.compile("(?s)```" + language + "\n(.*?)```")
        .matcher(Files.readString(folder.resolve("README.md")))
        .results()
        .map(block -> block.group(1))
        .toList();
  }

  /** Starts a script. The shell replaces itself with java, so that signals reach the program. */
  Program start(String script, String kubeconfig) throws IOException {
    int springPort = Ports.free();
    Path log = folder.resolveSibling("log-" + programs.size());
    Path config = Files.writeString(folder.resolveSibling("config-" + programs.size()), kubeconfig);
    var shell = new ProcessBuilder("sh", "-ec", script.replaceAll("(?m)^java ", "exec java "));
    shell.directory(folder.toFile()).redirectErrorStream(true).redirectOutput(log.toFile());
    Map<String, String> environment = shell.environment();
    environment.put("PATH", System.getenv("KUBEBUILDER_ASSETS") + ":" + System.getenv("PATH"));
    environment.put("KUBECONFIG", config.toString());
    environment.put("KUBECACHEDIR", folder.resolveSibling("cache").toString());
    environment.put("SDK", System.getenv("CSI_HEALTH_SDK"));
    environment.put("MAVEN_OPTS", "-Dmaven.repo.local=" + System.getProperty("localRepository"));
    environment.put(
        "JAVA_TOOL_OPTIONS",
        "-XX:TieredStopAtLevel=1 -Dhost=127.0.0.1 -Dport=0 -Dserver.address=127.0.0.1 -Dserver.port="
            + springPort);
    var program = new Program(shell.start(), log, springPort);
    programs.add(program);
    return program;
  }

  void stopPrograms() {
    for (Program program : programs) {
      program.process.descendants().forEach(ProcessHandle::destroyForcibly);
      program.process.destroyForcibly().onExit().join();
      System.out.println(program.output());
    }
  }
}
