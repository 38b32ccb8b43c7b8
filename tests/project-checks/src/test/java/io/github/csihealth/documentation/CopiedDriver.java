package io.github.csihealth.documentation;

import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;

/**
 * A driver that users copy from us, running on a backend with two volumes that a test can break.
 */
abstract class CopiedDriver implements AutoCloseable {

  final Path folder;
  final UnixEndpoint endpoint;
  private final URLClassLoader loader;
  private UnixServer server;

  CopiedDriver(Path folder, Path classes) throws IOException {
    this.folder = folder;
    endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    loader = new URLClassLoader(new URL[] {classes.toUri().toURL()}, getClass().getClassLoader());
  }

  /** The volume that {@link #deleteVolume} deletes. */
  String volumeId() {
    return "vol-1";
  }

  /** A volume that stays healthy. */
  String otherVolumeId() {
    return "vol-2";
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

  /** Takes over the running server, to close it later. */
  final void started(UnixServer server) {
    this.server = server;
  }

  @Override
  public final void close() throws IOException {
    server.close();
    loader.close();
  }
}
