package io.github.csihealth.testkit.internal;

import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverRegistry;
import io.grpc.internal.PickFirstLoadBalancerProvider;
import java.util.function.Supplier;
import java.util.logging.Filter;
import java.util.logging.Logger;

/**
 * Prepares gRPC for the embedded transport. The Unix sockets load this class by name, and only if
 * the application has no transport. Service files would instead affect every application.
 *
 * <p>The transport and its core are relocated, because a dependency on {@code grpc-netty} would
 * change the application's Netty, and one on {@code grpc-netty-shaded} would take over its {@code
 * ServerBuilder.forPort}. They share {@code grpc-api} with the application, whose BOM may lower it,
 * so their version is an older one that still links against the newest.
 */
final class EmbeddedGrpc {
  static {
    var unused =
        quietly(NameResolverRegistry.class, () -> NameResolverRegistry.getDefaultRegistry());
    // The build renames this policy, so it does not replace gRPC's own.
    quietly(LoadBalancerRegistry.class, () -> LoadBalancerRegistry.getDefaultRegistry())
        .register(new PickFirstLoadBalancerProvider());
  }

  private EmbeddedGrpc() {}

  /** Creates a registry without its warning that grpc-core is missing. */
  private static <T> T quietly(Class<T> registry, Supplier<T> creation) {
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
