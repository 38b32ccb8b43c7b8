package io.github.csihealth.csi.unix;

import io.github.csihealth.csi.internal.libraries.Libraries;
import io.github.csihealth.csi.unix.internal.Transport;
import io.github.csihealth.csi.unix.internal.netty.NettyTransport;
import io.github.csihealth.csi.unix.internal.shaded.ShadedTransport;
import java.util.function.Supplier;

/** Chooses the gRPC transport: the application's own, or else the one that the testkit embeds. */
final class Transports {
  private static final String TESTKIT = "io.github.csihealth.testkit.internal.";

  private Transports() {}

  /** Builds a channel or a server. */
  interface User<T, E extends Exception> {
    T on(Transport transport) throws E;
  }

  /**
   * Starts a transport for its user, and stops it again if the user fails.
   *
   * @throws IllegalStateException if there is no transport, or its jars do not match
   */
  static <T, E extends Exception> T start(String name, int threads, User<T, E> user) throws E {
    Transport transport = null;
    try {
      transport = create(name, threads);
      return user.on(transport);
    } catch (Exception | LinkageError e) {
      if (transport != null) {
        transport.stop();
      }
      String mismatch = Libraries.transportMismatch(e).orElse(null);
      if (mismatch != null) {
        throw new IllegalStateException(mismatch, e);
      }
      throw e;
    }
  }

  private static Transport create(String name, int threads) {
    if (exists(() -> io.grpc.netty.NegotiationType.class)) {
      return new NettyTransport(name, threads);
    }
    if (exists(() -> io.grpc.netty.shaded.io.grpc.netty.NegotiationType.class)) {
      return new ShadedTransport(name, threads);
    }
    return embedded(name, threads);
  }

  /** Takes a class literal, which tools that shrink or relocate an application can follow. */
  private static boolean exists(Supplier<Class<?>> type) {
    try {
      var unused = type.get();
      return true;
    } catch (NoClassDefFoundError e) {
      return false;
    }
  }

  private static Transport embedded(String name, int threads) {
    try {
      Class<?> type = Class.forName(TESTKIT + "embedded.unix.NettyTransport");
      Class.forName(TESTKIT + "EmbeddedGrpc"); // Its initializer prepares gRPC.
      return (Transport) type.getConstructor(String.class, int.class).newInstance(name, threads);
    } catch (ClassNotFoundException e) {
      throw new IllegalStateException(Libraries.missingTransport());
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException("cannot start the testkit's gRPC transport", e);
    }
  }
}
