package io.github.csihealth.documentation;

import static io.github.csihealth.ProjectFiles.ROOT;
import static java.nio.file.StandardCopyOption.ATOMIC_MOVE;
import static org.junit.platform.commons.support.ReflectionSupport.invokeMethod;

import io.github.csihealth.ProjectFiles;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;

/** The template in {@code examples/standalone/driver}, with its file of disks. */
final class TemplateDriver extends CopiedDriver {
  private final Path disks = folder.resolve("disks.properties");

  TemplateDriver(Path folder) throws Exception {
    super(folder, folder);
    Path sources = ROOT.resolve("examples/standalone/driver/src/main/java");
    Javac.compile(ProjectFiles.under(sources), folder);
    restoreVolume();
    Class<?> driver = load("example.DiskDriver");
    var constructor = driver.getDeclaredConstructor(load("example.DiskDriver$Backend"), Set.class);
    var fileBackend = load("example.FileBackend").getDeclaredConstructor(Path.class);
    constructor.setAccessible(true);
    fileBackend.setAccessible(true);
    Object instance =
        constructor.newInstance(
            fileBackend.newInstance(disks), Set.of(volumeId(), otherVolumeId()));
    var start = driver.getDeclaredMethod("start", UnixEndpoint.class);
    started((UnixServer) invokeMethod(start, instance, endpoint));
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
