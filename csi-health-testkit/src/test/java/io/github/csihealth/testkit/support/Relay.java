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
import java.util.concurrent.atomic.AtomicInteger;

/** Stands between a client and a server, and can fall silent, as a load balancer may. */
public final class Relay implements AutoCloseable {

  private static final int NEVER_LIVE = -1;

  private final URI server;
  private final ServerSocket listener;
  private final Queue<Socket> sockets = new ConcurrentLinkedQueue<>();

  /** A connection passes data only while this is still the generation in which it was opened. */
  private final AtomicInteger liveGeneration = new AtomicInteger();

  private volatile boolean isSilent;

  public Relay(String url) throws IOException {
    server = URI.create(url);
    listener = new ServerSocket(/* port= */ 0, /* backlog= */ 50, InetAddress.getLoopbackAddress());
    runInBackground(this::accept);
  }

  public String url() {
    return server.getScheme() + "://127.0.0.1:" + listener.getLocalPort();
  }

  /** Drops all further data of the open connections, as a firewall does. Neither side is told. */
  public void dropConnections() {
    liveGeneration.incrementAndGet();
  }

  /** Drops the open connections, and sets whether new ones are silent from their start. */
  public void setSilent(boolean value) {
    isSilent = value;
    dropConnections();
  }

  private interface Work {
    void run() throws IOException;
  }

  private static void runInBackground(Work work) {
    var thread =
        new Thread(() -> {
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
      Socket client = listener.accept();
      sockets.add(client);
      int generation = isSilent ? NEVER_LIVE : liveGeneration.get();
      Socket target = new Socket(server.getHost(), server.getPort());
      sockets.add(target);
      runInBackground(() -> pass(client, target, generation));
      runInBackground(() -> pass(target, client, generation));
    }
  }

  private void pass(Socket from, Socket to, int generation) throws IOException {
    InputStream in = from.getInputStream();
    OutputStream out = to.getOutputStream();
    byte[] buffer = new byte[1 << 16];
    for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
      if (generation == liveGeneration.get()) {
        out.write(buffer, 0, count);
      }
    }
    if (generation == liveGeneration.get()) {
      to.close();
    }
  }

  @Override
  public void close() throws IOException {
    listener.close();
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}
