package example;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/** Runs a host's command against a fake API server, and checks what it leaves there. */
public class OnAFakeCluster {
  public static void main(String[] command) throws Exception {
    Path kubeconfig = Files.createTempFile("kubeconfig", "");
    try (var server = InMemoryApiServer.start()) {
      server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
      server.create(
          """
          {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "shop", "name": "settings"}, "data": {"state": "new"}}
          """);
      run(command, Files.writeString(kubeconfig, server.kubeconfig()));

      assertTrue(server.list("configmaps").get(0).contains("\"done\""), "the host did its job");
      assertTrue(server.claim("shop", "data").health().has(INACCESSIBLE), "health was written");
      assertFalse(server.list("leases").isEmpty(), "a leader was elected");
      assertFalse(
          server.list("leases").toString().contains("holderIdentity"), "the Lease is released");
    } finally {
      Files.delete(kubeconfig);
    }
  }

  private static void run(String[] command, Path kubeconfig) throws Exception {
    var builder = new ProcessBuilder(command).inheritIO();
    builder.environment().keySet().removeIf(name -> name.matches("(?i)KUBERNETES_.*|.*_PROXY"));
    builder.environment().put("KUBECONFIG", kubeconfig.toString());
    Process host = builder.start();
    try {
      assertTrue(host.waitFor(3, TimeUnit.MINUTES), "the host has exited");
      assertEquals(0, host.exitValue());
    } finally {
      host.destroyForcibly().waitFor();
    }
  }
}
