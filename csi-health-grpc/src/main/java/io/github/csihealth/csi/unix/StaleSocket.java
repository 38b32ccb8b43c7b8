package io.github.csihealth.csi.unix;

import static java.nio.file.LinkOption.NOFOLLOW_LINKS;

import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.SocketAddress;
import java.net.StandardProtocolFamily;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.time.Duration;

/** Removes the socket file that a killed server has left behind. */
final class StaleSocket {
  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  private StaleSocket() {}

  /**
   * Removes the endpoint's file, if there is one.
   *
   * @throws FileAlreadyExistsException if the file is not a socket
   * @throws BindException if a server is listening on the socket
   */
  static void remove(UnixEndpoint endpoint) throws IOException {
    Path path = Path.of(endpoint.path());
    if (!Files.exists(path, NOFOLLOW_LINKS)) {
      return;
    }
    if (!mayBeSocket(Files.readAttributes(path, BasicFileAttributes.class, NOFOLLOW_LINKS))) {
      throw new FileAlreadyExistsException(
          endpoint.path(), /* other= */ null, "it exists and is not a socket");
    }
    try (SocketChannel probe = SocketChannel.open(StandardProtocolFamily.UNIX)) {
      if (!isRefused(probe, endpoint.address())) {
        throw new BindException("another server is listening on " + endpoint);
      }
    }
    Files.deleteIfExists(path);
  }

  /**
   * Whether the file can be a socket, which NIO cannot identify. On Windows, {@code isOther} is
   * also true of other reparse points, such as a junction or a file in a cloud folder.
   */
  static boolean mayBeSocket(BasicFileAttributes file) {
    return file.isOther() && !file.isDirectory() && file.size() == 0;
  }

  /**
   * Whether a connection to the address is refused. Linux reports that at once, but Windows may
   * report it later. A blocking connect would wait forever for a server that accepts no client.
   */
  static boolean isRefused(SocketChannel probe, SocketAddress address) throws IOException {
    probe.configureBlocking(false);
    try {
      if (!probe.connect(address)) {
        awaitConnect(probe);
      }
      return false;
    } catch (ConnectException refused) {
      return true;
    }
  }

  private static void awaitConnect(SocketChannel probe) throws IOException {
    try (Selector selector = Selector.open()) {
      probe.register(selector, SelectionKey.OP_CONNECT);
      selector.select(CONNECT_TIMEOUT.toMillis());
      probe.finishConnect();
    }
  }
}
