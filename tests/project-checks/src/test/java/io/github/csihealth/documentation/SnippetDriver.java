package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.commons.support.ReflectionSupport.newInstance;

import io.github.csihealth.documentation.DriverContext.Backend.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;

/** A driver that is compiled from examples in the documentation, on a fake backend. */
final class SnippetDriver extends CopiedDriver {
  private static final Pattern EXAMPLE =
      Pattern.compile("(?s)(?:<pre>\\{@code|```java)\n(.*?)(?:}</pre>|```)");

  static final Path GUIDE = ROOT.resolve("docs/drivers.md");

  private final DriverContext.Backend backend;

  /** The example in the Javadoc of {@code HealthService}. */
  static CopiedDriver ofJavadoc(Path folder) throws Exception {
    Path page =
        ROOT.resolve(
            "csi-health-grpc/src/main/java/io/github/csihealth/csi/driver/HealthService.java");
    String startup = example(page, "HealthService.of(") + "return serve(endpoint);";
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

  private SnippetDriver(Path folder, String startup, String members) throws Exception {
    super(folder, folder);
    DriverContext example = compile(this, startup, members);
    backend = example.backend();
    started(example.start(endpoint));
  }

  @Override
  void deleteVolume() {
    backend.delete(volumeId());
  }

  @Override
  void restoreVolume() {
    backend.restore(volumeId());
  }

  @Override
  void disconnectBackend() {
    backend.setState(State.UNREACHABLE);
  }

  @Override
  void reconnectBackend() {
    backend.setState(State.WORKING);
  }

  @Override
  void breakStorageCheck() {
    backend.setState(State.CLIENT_BROKEN);
  }

  /** Returns the only example of the page that contains this text. */
  static String example(Path page, String text) throws IOException {
    List<String> examples =
        EXAMPLE
            .matcher(Files.readString(page))
            .results()
            .map(example -> example.group(1).replaceAll("(?m)^ *\\* ?", ""))
            .filter(code -> code.contains(text))
            .toList();
    assertThat(examples).as("the examples in %s with %s", page, text).hasSize(1);
    return examples.get(0);
  }

  /** Compiles statements that start a driver, and the members that they use, in its folder. */
  static DriverContext compile(CopiedDriver driver, String startup, String members)
      throws Exception {
    String source =
        """
        import io.github.csihealth.csi.driver.*;
        import io.github.csihealth.csi.mount.*;
        import io.github.csihealth.csi.unix.*;
        import io.github.csihealth.model.*;
        import io.grpc.*;
        import java.io.IOException;
        import java.nio.file.*;
        import java.time.Duration;
        import java.util.*;
        import java.util.concurrent.*;

        class Example extends io.github.csihealth.documentation.DriverContext {
          protected UnixServer start(UnixEndpoint endpoint) throws Exception {
            %s
          }
          %s
        }
        """
            .formatted(startup, members);
    Path file = Files.writeString(driver.folder.resolve("Example.java"), source);
    Javac.compile(List.of(file), driver.folder);
    return (DriverContext) newInstance(driver.load("Example"));
  }
}
