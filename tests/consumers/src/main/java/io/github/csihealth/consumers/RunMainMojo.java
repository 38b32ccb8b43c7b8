package io.github.csihealth.consumers;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.maven.plugin.AbstractMojo;
import org.apache.maven.plugin.MojoExecutionException;
import org.apache.maven.plugins.annotations.Mojo;
import org.apache.maven.plugins.annotations.Parameter;
import org.apache.maven.plugins.annotations.ResolutionScope;

/**
 * Runs a host's {@code example.Main} on its runtime class path against a fake API server, and
 * checks what it leaves there.
 */
@Mojo(name = "run-main", requiresDependencyResolution = ResolutionScope.RUNTIME, threadSafe = true)
public final class RunMainMojo extends AbstractMojo {
  @Parameter(defaultValue = "${project.runtimeClasspathElements}", readonly = true)
  private List<String> classPath;

  /** The command and its arguments, for a host that its framework packages in another way. */
  @Parameter(property = "host.command")
  private List<String> command;

  @Override
  public void execute() throws MojoExecutionException {
    try (var server = InMemoryApiServer.start()) {
      server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
      server.create(
          """
          {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "shop", "name": "settings"}, "data": {"state": "new"}}
          """);
      run(Files.writeString(Path.of("kubeconfig").toAbsolutePath(), server.kubeconfig()));

      assertThat(server.list("configmaps").get(0)).as("the host's own job").contains("\"done\"");
      assertThat(server.claim("shop", "data").health().has(INACCESSIBLE))
          .as("the host has written the PVC's health")
          .isTrue();
      assertThat(server.list("leases"))
          .as("the Lease, which the host has acquired and released")
          .isNotEmpty()
          .noneMatch(lease -> lease.contains("holderIdentity"));
    } catch (IOException | InterruptedException e) {
      throw new MojoExecutionException("Cannot run the host", e);
    }
  }

  private void run(Path kubeconfig) throws IOException, InterruptedException {
    var builder = new ProcessBuilder(command.isEmpty() ? javaCommand() : command).inheritIO();
    builder.environment().keySet().removeIf(name -> name.matches("(?i)KUBERNETES_.*|.*_PROXY"));
    builder.environment().put("KUBECONFIG", kubeconfig.toString());
    Process host = builder.start();
    try {
      assertThat(host.waitFor(3, TimeUnit.MINUTES)).as("the host has exited").isTrue();
      assertThat(host.exitValue()).as("the host's exit code").isZero();
    } finally {
      host.destroyForcibly().waitFor();
    }
  }

  private List<String> javaCommand() {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    return List.of(java, "-cp", String.join(File.pathSeparator, classPath), "example.Main");
  }
}
