package io.github.csihealth.testkit.apiserver.real;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import io.github.csihealth.testkit.apiserver.WidgetCrd;
import io.github.csihealth.testkit.support.NeedsTools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The real kubectl finds its way on the server in memory. */
@NeedsTools("kubectl")
class KubectlRealTest {
  @TempDir private Path home;

  @Test
  void kubectlWorksWithShortNames() throws Exception {
    try (InMemoryApiServer server = InMemoryApiServer.start()) {
      Files.writeString(home.resolve("config"), server.kubeconfig());
      server.create("{\"kind\": \"Node\", \"metadata\": {\"name\": \"n-1\"}}");
      server.create(
          "{\"kind\": \"StatefulSet\", \"metadata\": {\"name\": \"db\"}, \"spec\": {\"replicas\": 3}}");
      server.create(WidgetCrd.JSON);

      assertThat(kubectl("get", "sts", "--output=name")).isEqualTo("statefulset.apps/db\n");
      assertThat(kubectl("get", "all", "--output=name")).isEqualTo("statefulset.apps/db\n");
      assertThat(kubectl("get", "wd")).contains("No resources found");
      assertThat(kubectl("scale", "sts", "db", "--replicas=0")).contains("scaled");
      assertThat(kubectl("cordon", "n-1")).contains("cordoned");
      assertThat(kubectl("delete", "sts", "db")).contains("deleted");
      assertThat(server.list("statefulsets")).isEmpty();
    }
  }

  private String kubectl(String... arguments) throws IOException, InterruptedException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getenv(KubeApiServer.ASSETS), "kubectl").toString());
    command.add("--kubeconfig=" + home.resolve("config"));
    command.add("--cache-dir=" + home.resolve("cache"));
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
    return output;
  }
}
