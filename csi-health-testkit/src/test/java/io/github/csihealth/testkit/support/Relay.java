package io.github.csihealth.testkit.support;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;

/** Stands between a client and a server, and can fall silent, as a load balancer may. */
public final class Relay implements AutoCloseable {

  private final URI server;
  private final ServerSocket door;
  private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();
  private volatile Object silence = new Object();
  private volatile boolean isSilent;

  public Relay(String url) throws IOException {
    server = URI.create(url);
    door = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
    start(this::accept);
  }

  public String url() {
    return server.getScheme() + "://127.0.0.1:" + door.getLocalPort();
  }

  /** From now on, nothing goes through the connections that there are. They stay open. */
  public void dropConnections() {
    silence = new Object();
  }

  /** Whether nothing goes through new connections either. */
  public void setSilent(boolean value) {
    isSilent = value;
    dropConnections();
  }

  private interface Work {
    void run() throws IOException;
  }

  private static void start(Work work) {
    var thread =
        new Thread(
            () -> {
              try {
                work.run();
              } catch (IOException e) {
                // One side has closed the connection.
              }
            });
    thread.setDaemon(true);
    thread.start();
  }

  private void accept() throws IOException {
    while (true) {
      Socket client = door.accept();
      sockets.add(client);
      Object now = isSilent ? new Object() : silence;
      Socket target = new Socket(server.getHost(), server.getPort());
      sockets.add(target);
      start(() -> pass(client, target, now));
      start(() -> pass(target, client, now));
    }
  }

  private void pass(Socket from, Socket to, Object beginning) throws IOException {
    InputStream in = from.getInputStream();
    OutputStream out = to.getOutputStream();
    byte[] buffer = new byte[1 << 16];
    for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
      if (beginning == silence) {
        out.write(buffer, 0, count);
      }
    }
    if (beginning == silence) {
      to.close();
    }
  }

  @Override
  public void close() throws IOException {
    door.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
