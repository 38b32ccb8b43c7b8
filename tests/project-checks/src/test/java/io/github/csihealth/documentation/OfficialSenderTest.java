package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.kubernetes.client.util.Config;
import java.io.IOException;
import java.io.StringReader;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.support.ReflectionSupport;

/** Runs the sender for the official client from the guide to controllers. */
class OfficialSenderTest {
  private static final String DRIVER = "csi.vendor.com";

  @Test
  void itSendsReadsPatchesAndEvents(@TempDir Path folder) throws Exception {
    var fault = new VolumeHealthCondition(DATA_LOSS, "Lost", "Größe \"3\"");
    try (var server = InMemoryApiServer.start();
        var loader = compile(folder)) {
      server.boundClaim("shop", "data", DRIVER, "vol-1");
      Class<?> type = loader.loadClass("OfficialSender");
      Object sender =
          ReflectionSupport.newInstance(
              type, Config.fromConfig(new StringReader(server.kubeconfig())));
      Method send =
          type.getDeclaredMethod("send", String.class, String.class, String.class, String.class);
      send.setAccessible(true);

      var controller = ClaimHealthController.builder(DRIVER).build();
      controller.observeAll(
          List.of(server.claim("shop", "data")),
          server.list("persistentvolumes").stream().map(PersistentVolume::parse).toList());
      controller.report(Map.of("vol-1", VolumeHealthReport.of(fault)), Instant.now());
      controller.sendDue(
          r -> (ApiAnswer) send.invoke(sender, r.method(), r.path(), r.contentType(), r.body()),
          Instant::now);

      assertThat(server.claim("shop", "data").health().conditions()).containsExactly(fault);
      assertThat(server.requestCount("list", "events", "")).isPositive();
      assertThat(server.list("events")).singleElement().asString().contains("VolumeHealthAbnormal");
    }
  }

  private URLClassLoader compile(Path folder) throws IOException {
    String code =
        Stream.of(Files.readString(ROOT.resolve("docs/controllers.md")).split("```(java)?"))
            .filter(block -> block.contains("record OfficialSender"))
            .findFirst()
            .orElseThrow();
    Javac.compile(List.of(Files.writeString(folder.resolve("OfficialSender.java"), code)), folder);
    return new URLClassLoader(new URL[] {folder.toUri().toURL()}, getClass().getClassLoader());
  }
}
