package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.documentation.DriverContext.Backend.State;
import io.github.csihealth.model.VolumeHealthReport;
import java.nio.file.Path;

/** A driver that is compiled from examples in the documentation, on a fake backend. */
final class SnippetDriver extends CopiedDriver {
  private final DriverContext.Backend backend;

  /** The example in the Javadoc of {@code HealthService}. */
  static CopiedDriver ofJavadoc(Path folder) throws Exception {
    Path page =
        ROOT.resolve(
            "csi-health-proto/src/main/java/io/github/csihealth/csi/driver/HealthService.java");
    String startup = example(page, "HealthService.on(") + "return serve(endpoint);";
    return new SnippetDriver(folder, startup, example(page, "backend.ping("));
  }

  /** The example with four sources in the guide, up to where it waits for the process to end. */
  static CopiedDriver ofGuide(Path folder) throws Exception {
    String startup =
        example(GUIDE, ".nodeVolumes(")
            .replace("UnixEndpoint.parse(\"unix:///csi/csi.sock\")", "endpoint")
            .replaceFirst("(?s)Runtime\\.getRuntime.*", "return server;");
    assertThat(startup).as("the test's own socket").contains("UnixServer.builder(endpoint)");
    return new SnippetDriver(folder, startup, example(GUIDE, "backend.ping("));
  }

  private SnippetDriver(Path folder, String startup, String sources) throws Exception {
    super(folder, folder);
    DriverContext example = compile(startup, sources);
    backend = example.backend;
    started(example.start(endpoint));
  }

  @Override
  void deleteVolume() {
    backend.disks.remove(volumeId);
  }

  @Override
  void restoreVolume() {
    backend.disks.put(volumeId, VolumeHealthReport.HEALTHY);
  }

  @Override
  void disconnectBackend() {
    backend.state = State.UNREACHABLE;
  }

  @Override
  void reconnectBackend() {
    backend.state = State.WORKING;
  }

  @Override
  void breakStorageCheck() {
    backend.state = State.CLIENT_BROKEN;
  }
}
