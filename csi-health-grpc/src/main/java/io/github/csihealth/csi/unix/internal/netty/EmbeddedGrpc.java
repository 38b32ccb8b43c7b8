package io.github.csihealth.csi.unix.internal.netty;

import io.github.csihealth.csi.unix.internal.Transport;
import io.github.csihealth.csi.unix.internal.TransportProvider;
import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverRegistry;
import java.util.function.Supplier;
import java.util.logging.Filter;
import java.util.logging.Logger;

/**
 * Prepares gRPC for the transport that the testkit embeds, and provides that transport. Only the
 * testkit's relocated copy of this class is registered as a service, and it is loaded only if the
 * application has no transport. gRPC's own service files would instead affect every application.
 *
 * <p>The transport and its core are relocated, because a dependency on {@code grpc-netty} would
 * change the application's Netty, and one on {@code grpc-netty-shaded} would take over its {@code
 * ServerBuilder.forPort}. They share {@code grpc-api} with the application, whose BOM may lower it,
 * so they come from an older gRPC version that still links against the newest {@code grpc-api}.
 */
public final class EmbeddedGrpc implements TransportProvider {
  static {
    // Netty 4.1 would use sun.misc.Unsafe, for which Java prints a warning. The testkit's build
    // relocates the name of this property too, so the application's Netty does not see it.
    System.setProperty("io.netty.noUnsafe", "true");
    // gRPC creates its default registries on first use, and would then warn that grpc-core is
    // missing.
    var _ =
        initializeWithoutWarnings(
            NameResolverRegistry.class, () -> NameResolverRegistry.getDefaultRegistry());
    // A channel needs the pick-first load balancer. The testkit's build renames this copy, so that
    // it does not replace gRPC's own.
    initializeWithoutWarnings(
            LoadBalancerRegistry.class, () -> LoadBalancerRegistry.getDefaultRegistry())
        .register(pickFirstPolicy());
  }

  @Override
  public Transport create(String name, int threads) {
    return new NettyTransport(name, threads);
  }

  /**
   * Creates the pick-first load balancer by reflection, because this module has {@code grpc-core}
   * only at run time.
   */
  private static LoadBalancerProvider pickFirstPolicy() {
    try {
      return Class.forName("io.grpc.internal.PickFirstLoadBalancerProvider")
          .asSubclass(LoadBalancerProvider.class)
          .getConstructor()
          .newInstance();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(e.toString(), e);
    }
  }

  /** Creates a registry without its warning that grpc-core is missing. */
  private static <T> T initializeWithoutWarnings(Class<T> registry, Supplier<T> creation) {
    Logger logger = Logger.getLogger(registry.getName());
    Filter filter = logger.getFilter();
    logger.setFilter(entry -> false);
    try {
      return creation.get();
    } finally {
      logger.setFilter(filter);
    }
  }
}
