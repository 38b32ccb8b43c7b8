package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.commons.support.ReflectionSupport.invokeMethod;
import static org.junit.platform.commons.support.ReflectionSupport.newInstance;

import io.github.csihealth.ProjectFiles;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.CreateVolumeRequest;
import io.github.csihealth.documentation.DriverContext.Backend.State;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.regex.Pattern;

/**
 * A driver that users copy from us, running on a backend with two volumes that a test can break.
 */
abstract class CopiedDriver implements AutoCloseable {

  private static final Pattern EXAMPLE =
      Pattern.compile("(?s)(?:<pre>\\{@code|```java)\n(.*?)(?:}</pre>|```)");

  private static final Path GUIDE = ROOT.resolve("docs/drivers.md");

  final Path folder;
  final UnixEndpoint endpoint;
  private final URLClassLoader loader;
  private UnixServer server;

  /** The volume that {@link #deleteVolume} deletes. */
  String volumeId = "vol-1";

  /** A volume that stays healthy. */
  String otherVolumeId = "vol-2";

  CopiedDriver(Path folder, Path classes) throws IOException {
    this.folder = folder;
    endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    loader = new URLClassLoader(new URL[] {classes.toUri().toURL()}, getClass().getClassLoader());
  }

  /** Deletes a volume on the backend, without the driver's knowledge. */
  abstract void deleteVolume() throws IOException;

  abstract void restoreVolume() throws IOException;

  abstract void disconnectBackend() throws IOException;

  abstract void reconnectBackend() throws IOException;

  /** Makes the storage check of a disconnected driver fail, until the backend is reconnected. */
  void breakStorageCheck() throws IOException {
    throw new UnsupportedOperationException("the driver has no storage source");
  }

  final Class<?> load(String name) throws ClassNotFoundException {
    return loader.loadClass(name);
  }

  final void started(UnixServer server) {
    this.server = server;
  }

  @Override
  public final void close() throws IOException {
    server.close();
    loader.close();
  }

  /** The example in the Javadoc of {@code HealthService}. */
  static CopiedDriver ofJavadoc(Path folder) throws Exception {
    Path page =
        ROOT.resolve(
            "csi-health-proto/src/main/java/io/github/csihealth/csi/driver/HealthService.java");
    String startup = example(page, "HealthService.on(") + "return serve(endpoint);";
    return new OnFakeBackend(folder, startup, example(page, "backend.ping("));
  }

  /** The example with four sources in the guide, up to where it waits for the process to end. */
  static CopiedDriver ofGuide(Path folder) throws Exception {
    String startup =
        example(GUIDE, ".nodeVolumes(")
            .replace("UnixEndpoint.parse(\"unix:///csi/csi.sock\")", "endpoint")
            .replaceFirst("(?s)Runtime\\.getRuntime.*", "return server;");
    assertThat(startup).as("the test's own socket").contains("UnixServer.builder(endpoint)");
    return new OnFakeBackend(folder, startup, example(GUIDE, "backend.ping("));
  }

  /** Returns the only example of the page that contains this text. */
  private static String example(Path page, String text) throws IOException {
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

  /** Compiles statements that start a driver, and the members that they use, into a context. */
  final DriverContext compile(String startup, String members) throws Exception {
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
    Javac.compile(List.of(Files.writeString(folder.resolve("Example.java"), source)), folder);
    return (DriverContext) newInstance(load("Example"));
  }

  private static final class OnFakeBackend extends CopiedDriver {
    private final DriverContext.Backend backend;

    OnFakeBackend(Path folder, String startup, String sources) throws Exception {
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

  /** A driver whose volumes are the subfolders of one folder. */
  private abstract static class OnFolders extends CopiedDriver {
    final Path volumes;
    final Path away;

    OnFolders(Path folder, Path classes) throws IOException {
      super(folder, classes);
      volumes = Files.createDirectory(folder.resolve("volumes"));
      away = folder.resolve("away");
    }

    @Override
    void deleteVolume() throws IOException {
      Files.move(volumes.resolve(volumeId), folder.resolve("deleted"));
    }

    @Override
    void restoreVolume() throws IOException {
      Files.move(folder.resolve("deleted"), volumes.resolve(volumeId));
    }

    @Override
    void disconnectBackend() throws IOException {
      Files.move(volumes, away);
    }

    @Override
    void reconnectBackend() throws IOException {
      Files.move(away, volumes);
    }
  }

  /** The first example of the guide. */
  static final class FolderHealth extends OnFolders {
    FolderHealth(Path folder) throws Exception {
      super(folder, folder);
      Files.createDirectory(volumes.resolve(volumeId));
      Files.createDirectory(volumes.resolve(otherVolumeId));
      String code =
          example(GUIDE, "class FolderHealth")
              .replaceAll("(?m)^import .*", "")
              .replace("\"/volumes\"", '"' + volumes.toString().replace('\\', '/') + '"');
      String startup =
          "server.addService(FolderHealth.addTo(controller, threads)); return serve(endpoint);";
      started(compile(startup, "static " + code).start(endpoint));
    }
  }

  /** The driver in {@code examples/driver}. */
  static final class ExampleDriver extends OnFolders {
    private static final String PACKAGE = "io.github.csihealth.examples.driver.";

    ExampleDriver(Path folder) throws Exception {
      super(folder, ProjectFiles.classesOf("examples/driver"));
      // The driver must still know its volumes after a restart.
      try (UnixServer first = start();
          UnixChannel socket = UnixChannel.dial(first.endpoint())) {
        volumeId = create(socket, "first");
        otherVolumeId = create(socket, "second");
      }
      started(start());
    }

    private UnixServer start() throws ReflectiveOperationException {
      Class<?> publisher = load(PACKAGE + "Publisher");
      var linksOnly = publisher.getDeclaredConstructor(boolean.class);
      linksOnly.setAccessible(true);
      var start =
          load(PACKAGE + "FolderDriver")
              .getDeclaredMethod("start", UnixEndpoint.class, Path.class, publisher);
      return (UnixServer)
          invokeMethod(start, null, endpoint, volumes, linksOnly.newInstance(false));
    }

    private static String create(UnixChannel socket, String name) {
      var request = CreateVolumeRequest.newBuilder().setName(name);
      request.addVolumeCapabilitiesBuilder().getMountBuilder();
      var controller = ControllerGrpc.newBlockingStub(socket.channel());
      return controller.createVolume(request.build()).getVolume().getVolumeId();
    }

    @Override
    void breakStorageCheck() throws IOException {
      Files.writeString(away.resolve("health"), "malformed");
      Files.move(away, volumes);
    }

    @Override
    void reconnectBackend() throws IOException {
      if (Files.exists(away)) {
        super.reconnectBackend();
      }
      Files.deleteIfExists(volumes.resolve("health"));
    }
  }

  /** The template in {@code examples/standalone/driver}, with its file of disks. */
  static final class Template extends CopiedDriver {
    private final Path disks = folder.resolve("disks.properties");

    Template(Path folder) throws Exception {
      super(folder, folder);
      Path sources = ROOT.resolve("examples/standalone/driver/src/main/java");
      Javac.compile(ProjectFiles.under(sources), folder);
      restoreVolume();
      Class<?> driver = load("example.DiskDriver");
      var constructor =
          driver.getDeclaredConstructor(load("example.DiskDriver$Backend"), Set.class);
      var fileBackend = load("example.FileBackend").getDeclaredConstructor(Path.class);
      constructor.setAccessible(true);
      fileBackend.setAccessible(true);
      Object instance =
          constructor.newInstance(fileBackend.newInstance(disks), Set.of(volumeId, otherVolumeId));
      var start = driver.getDeclaredMethod("start", UnixEndpoint.class, Executor.class);
      Executor threads = task -> new Thread(task).start();
      started((UnixServer) invokeMethod(start, instance, endpoint, threads));
    }

    @Override
    void deleteVolume() throws IOException {
      replaceDisks("vol-2=online");
    }

    @Override
    void restoreVolume() throws IOException {
      replaceDisks("vol-1=online\nvol-2=online");
    }

    private void replaceDisks(String lines) throws IOException {
      Files.move(Files.writeString(folder.resolve("next"), lines), disks, ATOMIC_MOVE);
    }

    @Override
    void disconnectBackend() throws IOException {
      Files.move(disks, folder.resolve("away"));
    }

    @Override
    void reconnectBackend() throws IOException {
      Files.move(folder.resolve("away"), disks);
    }
  }
}
