package io.github.csihealth.examples.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.MoreCollectors;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Runs commands as an operator does, with the real kubectl, in the folder of the monitor. */
public final class Shell {

  private static final Pattern CODE_BLOCK = Pattern.compile("(?s)\n```\\w+\n(.+?)```\n");

  private final Path folder;

  /**
   * Creates a shell with a kubeconfig of its own.
   *
   * @param folder for its files
   * @param kubeconfig empty for commands that need no cluster
   */
  public Shell(Path folder, String kubeconfig) throws IOException {
    this.folder = folder;
    Files.writeString(folder.resolve("kubeconfig"), kubeconfig);
  }

  /** Runs the commands, asserts that all succeed, and returns their standard output. */
  public String run(String commands) throws IOException, InterruptedException {
    Path errors = folder.resolve("errors");
    var shell =
        new ProcessBuilder("bash", "-euo", "pipefail", "-c", commands)
            .redirectError(errors.toFile());
    String tools = System.getenv(KubeApiServer.ASSETS) + ":";
    shell.environment().merge("PATH", tools, (path, prefix) -> prefix + path);
    shell.environment().put("KUBECONFIG", folder.resolve("kubeconfig").toString());
    shell.environment().put("KUBECACHEDIR", folder.resolve("cache").toString());
    Process process = shell.start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor())
        .as("%s\n%s%s", commands, output, Files.readString(errors))
        .isZero();
    return output;
  }

  /** The one example in docs/sidecar.md that has this part. */
  public static String exampleInSidecarGuide(String part) throws IOException {
    return example(Path.of("../../docs/sidecar.md"), part);
  }

  /** The one example on a page that has this part. */
  public static String example(Path page, String part) throws IOException {
    return CODE_BLOCK
        .matcher(Files.readString(page))
        .results()
        .map(block -> block.group(1))
        .filter(block -> block.contains(part))
        .collect(MoreCollectors.onlyElement());
  }
}
