package io.github.csihealth.examples.driver;

import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.grpc.Channel;
import java.io.IOException;
import java.nio.file.Path;

/** A running {@link FolderDriver} that mounts nothing, and a channel to it. */
final class FolderDriverFixture implements AutoCloseable {
  private final Path volumes;
  private final UnixServer server;
  private final UnixChannel channel;

  FolderDriverFixture(Path folder) throws IOException {
    UnixEndpoint endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    volumes = folder.resolve("volumes");
    server = FolderDriver.start(endpoint, volumes, new Publisher(/* mayMount= */ false));
    channel = UnixChannel.dial(endpoint);
  }

  /** The folder that has a subfolder for each volume. */
  Path volumes() {
    return volumes;
  }

  UnixEndpoint endpoint() {
    return server.endpoint();
  }

  Channel channel() {
    return channel.channel();
  }

  @Override
  public void close() {
    channel.close();
    server.close();
  }
}
