package io.github.csihealth.consumers;

import static com.google.common.base.Verify.verify;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.maven.execution.MavenSession;
import org.apache.maven.plugin.AbstractMojo;
import org.apache.maven.plugin.MojoExecutionException;
import org.apache.maven.plugins.annotations.Mojo;
import org.apache.maven.plugins.annotations.Parameter;
import org.apache.maven.plugins.annotations.ResolutionScope;

/**
 * Runs a host's {@code example.Main} on its runtime class path against a fake API server, and
 * checks what it leaves there. A project with a {@code module-info.java} runs on the module path.
 */
@Mojo(name = "run-main", requiresDependencyResolution = ResolutionScope.RUNTIME, threadSafe = true)
public final class RunMainMojo extends AbstractMojo {
  @Parameter(defaultValue = "${project.runtimeClasspathElements}", readonly = true)
  private List<String> classPath;

  /** The command and its arguments, for a host that its framework packages in another way. */
  @Parameter(property = "host.command")
  private List<String> command;

  @Parameter(defaultValue = "${session}", readonly = true)
  private MavenSession session;

  @Override
  public void execute() throws MojoExecutionException {
    getLog().info("The properties of this command: " + session.getUserProperties());
    try (var server = InMemoryApiServer.start()) {
      server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
      server.create(
          """
          {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "shop", "name": "settings"}, "data": {"state": "new"}}
          """);
      run(Files.writeString(Path.of("kubeconfig").toAbsolutePath(), server.kubeconfig()));

      verify(
          server.list("configmaps").get(0).contains("\"done\""),
          "example.Main did not set state to done in the ConfigMap shop/settings.");
      verify(
          server.claim("shop", "data").health().has(INACCESSIBLE),
          "example.Main did not write the PVC's health. Call Storage.reportAndAwaitFailure.");
      String leases = String.join("", server.list("leases"));
      verify(!leases.isEmpty(), "example.Main did not elect a leader.");
      verify(!leases.contains("holderIdentity"), "example.Main did not release its Lease.");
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
      verify(
          host.waitFor(3, TimeUnit.MINUTES),
          "example.Main did not exit within 3 minutes. Make it stop its framework and its clients.");
      verify(host.exitValue() == 0, "example.Main exited with code %s.", host.exitValue());
    } finally {
      host.destroyForcibly().waitFor();
    }
  }

  private List<String> javaCommand() {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    String path = String.join(File.pathSeparator, classPath);
    if (Files.exists(Path.of(classPath.getFirst(), "module-info.class"))) {
      return List.of(java, "--module-path", path, "--module", "example/example.Main");
    }
    return List.of(java, "-cp", path, "example.Main");
  }
}
