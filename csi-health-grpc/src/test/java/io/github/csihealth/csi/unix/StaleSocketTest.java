package io.github.csihealth.csi.unix;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.reflect.Reflection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * How {@link StaleSocket} works on Windows, imitated on any system. There, a connect to a Unix
 * socket may finish after the call returns. A TCP connect does so on Linux too, so these tests use
 * TCP.
 */
@Timeout(600)
class StaleSocketTest {
  private static final InetSocketAddress FREE_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  @Test
  void aLateRefusalCounts() throws Exception {
    // The port of a connected client has no listener, and no other test can take it.
    try (var server = ServerSocketChannel.open().bind(FREE_PORT);
        var client = SocketChannel.open().bind(FREE_PORT);
        var probe = SocketChannel.open()) {
      client.connect(server.getLocalAddress());
      assertThat(StaleSocket.isRefused(probe, client.getLocalAddress())).isTrue();
    }
  }

  @Test
  void aLateConnectionIsNoRefusal() throws Exception {
    try (var server = ServerSocketChannel.open().bind(FREE_PORT);
        var probe = SocketChannel.open()) {
      assertThat(StaleSocket.isRefused(probe, server.getLocalAddress())).isFalse();
    }
  }

  @ParameterizedTest(name = "{0}")
  @CsvSource({
    // kind, isOther, isDirectory, size, mayBeSocket
    "socket, true, false, 0, true",
    "empty file, false, false, 0, false",
    "junction, true, true, 0, false",
    "file in a cloud folder, true, false, 12, false"
  })
  void otherFilesAreNotTakenForSockets(
      String kind, boolean isOther, boolean isDirectory, long size, boolean mayBeSocket) {
    var values = Map.of("isOther", isOther, "isDirectory", isDirectory, "size", size);
    var file =
        Reflection.newProxy(
            BasicFileAttributes.class, (proxy, method, arguments) -> values.get(method.getName()));
    assertThat(StaleSocket.mayBeSocket(file)).as(kind).isEqualTo(mayBeSocket);
  }
}
