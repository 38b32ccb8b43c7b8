package io.github.csihealth.csi.unix;

import io.github.csihealth.csi.internal.libraries.Libraries;
import io.github.csihealth.csi.unix.internal.Transport;
import io.github.csihealth.csi.unix.internal.TransportProvider;
import io.github.csihealth.csi.unix.internal.netty.NettyTransport;
import io.github.csihealth.csi.unix.internal.shaded.ShadedTransport;
import java.util.ServiceConfigurationError;
import java.util.ServiceLoader;
import java.util.function.Supplier;

/** Chooses the gRPC transport: the application's own, or else the one that the testkit embeds. */
final class Transports {
  // These are constants, so that a native image can leave out the code for a missing transport.
  // Quarkus fails a build in which reachable code names a missing class.
  private static final boolean HAS_NETTY = exists(() -> io.grpc.netty.NegotiationType.class);
  private static final boolean HAS_SHADED_NETTY =
      exists(() -> io.grpc.netty.shaded.io.grpc.netty.NegotiationType.class);

  private Transports() {}

  /** Builds a channel or a server on a transport. */
  interface Factory<T, E extends Exception> {
    T create(Transport transport) throws E;
  }

  /**
   * Starts a transport, and returns what the factory builds on it. If the factory throws, the
   * transport is stopped again.
   *
   * @throws IllegalStateException if there is no transport, or its jars do not match
   */
  static <T, E extends Exception> T start(String name, int threads, Factory<T, E> factory)
      throws E {
    Transport transport = null;
    try {
      transport = newTransport(name, threads);
      return factory.create(transport);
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

  private static Transport newTransport(String name, int threads) {
    if (HAS_NETTY) {
      return new NettyTransport(name, threads);
    }
    if (HAS_SHADED_NETTY) {
      return new ShadedTransport(name, threads);
    }
    return newEmbeddedTransport(name, threads);
  }

  /**
   * Whether a class is on the class path. It takes a class literal instead of a name, because tools
   * that shrink or relocate an application can follow a literal.
   */
  private static boolean exists(Supplier<Class<?>> type) {
    try {
      var _ = type.get();
      return true;
    } catch (NoClassDefFoundError e) {
      return false;
    }
  }

  private static Transport newEmbeddedTransport(String name, int threads) {
    ServiceLoader.Provider<TransportProvider> provider = findProvider();
    try {
      return provider.get().create(name, threads);
    } catch (ServiceConfigurationError | RuntimeException e) {
      throw new IllegalStateException("cannot start the testkit's gRPC transport", e);
    }
  }

  /**
   * Finds the testkit's transport. It searches this library's class loader, because the context
   * class loader may have other jars.
   */
  private static ServiceLoader.Provider<TransportProvider> findProvider() {
    try {
      return ServiceLoader.load(TransportProvider.class, Transports.class.getClassLoader()).stream()
          .findFirst()
          .orElseThrow(() -> new IllegalStateException(Libraries.missingTransport()));
    } catch (ServiceConfigurationError e) {
      // A fat jar may keep the service file, but leave out the embedded classes.
      throw new IllegalStateException(Libraries.missingTransport(), e);
    }
  }
}
