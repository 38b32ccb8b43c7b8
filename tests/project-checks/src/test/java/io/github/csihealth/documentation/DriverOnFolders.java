package io.github.csihealth.documentation;

import static org.junit.platform.commons.support.ReflectionSupport.invokeMethod;

import io.github.csihealth.ProjectFiles;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.CreateVolumeRequest;
import io.github.csihealth.csi.v1.VolumeCapability.MountVolume;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** A driver whose volumes are the subfolders of one folder. */
abstract class DriverOnFolders extends CopiedDriver {
  final Path volumes;

  /** Where the folder of the volumes is while the backend is disconnected. */
  final Path away;

  DriverOnFolders(Path folder, Path classes) throws IOException {
    super(folder, classes);
    volumes = Files.createDirectory(folder.resolve("volumes"));
    away = folder.resolve("away");
  }

  @Override
  void deleteVolume() throws IOException {
    Files.move(volumes.resolve(volumeId()), folder.resolve("deleted"));
  }

  @Override
  void restoreVolume() throws IOException {
    Files.move(folder.resolve("deleted"), volumes.resolve(volumeId()));
  }

  @Override
  void disconnectBackend() throws IOException {
    Files.move(volumes, away);
  }

  @Override
  void reconnectBackend() throws IOException {
    Files.move(away, volumes);
  }

  /** The first example of the guide. */
  static final class FolderHealth extends DriverOnFolders {
    FolderHealth(Path folder) throws Exception {
      super(folder, folder);
      Files.createDirectory(volumes.resolve(volumeId()));
      Files.createDirectory(volumes.resolve(otherVolumeId()));
      String code =
          SnippetDriver.example(SnippetDriver.GUIDE, "class FolderHealth")
              .replaceAll("(?m)^import .*", "")
              .replace("\"/volumes\"", '"' + volumes.toString().replace('\\', '/') + '"');
      String startup =
          "server.addService(FolderHealth.addTo(controller, createdVolumes)); return serve(endpoint);";
      started(SnippetDriver.compile(this, startup, "static " + code).start(endpoint));
    }
  }

  /** The driver in {@code examples/driver}. */
  static final class ExampleDriver extends DriverOnFolders {
    private static final String PACKAGE = "io.github.csihealth.examples.driver.";

    private final String volumeId;
    private final String otherVolumeId;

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

    @Override
    String volumeId() {
      return volumeId;
    }

    @Override
    String otherVolumeId() {
      return otherVolumeId;
    }

    private UnixServer start() throws ReflectiveOperationException {
      Class<?> publisher = load(PACKAGE + "Publisher");
      var constructor = publisher.getDeclaredConstructor(boolean.class);
      constructor.setAccessible(true);
      Object linksOnly = constructor.newInstance(/* mayMount */ false);
      var start =
          load(PACKAGE + "FolderDriver")
              .getDeclaredMethod("start", UnixEndpoint.class, Path.class, publisher);
      return (UnixServer) invokeMethod(start, null, endpoint, volumes, linksOnly);
    }

    private static String create(UnixChannel socket, String name) {
      var request = CreateVolumeRequest.newBuilder().setName(name);
      request.addVolumeCapabilitiesBuilder().setMount(MountVolume.getDefaultInstance());
      var controller = ControllerGrpc.newBlockingStub(socket.channel());
      return controller.createVolume(request.build()).getVolume().getVolumeId();
    }

    /** Brings the folder back, but with a health file that cannot be parsed. */
    @Override
    void breakStorageCheck() throws IOException {
      Files.writeString(away.resolve("health"), "malformed");
      Files.move(away, volumes);
    }

    @Override
    void reconnectBackend() throws IOException {
      if (Files.exists(away)) { // Otherwise breakStorageCheck has brought it back.
        super.reconnectBackend();
      }
      Files.deleteIfExists(volumes.resolve("health"));
    }
  }
}
