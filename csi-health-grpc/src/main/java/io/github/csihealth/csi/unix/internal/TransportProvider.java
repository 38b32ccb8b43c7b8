package io.github.csihealth.csi.unix.internal;

/**
 * A service that supplies a transport to an application that has none. The testkit's jar registers
 * a provider for {@link java.util.ServiceLoader}.
 */
public interface TransportProvider {

  /** Starts a transport with this many threads, which are named after {@code name}. */
  Transport create(String name, int threads);
}
