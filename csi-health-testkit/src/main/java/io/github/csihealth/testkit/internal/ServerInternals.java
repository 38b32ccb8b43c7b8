package io.github.csihealth.testkit.internal;

import static java.util.Objects.requireNonNull;

import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * What the testkit's other packages need of an {@code InMemoryApiServer} beyond its public methods.
 * This package may not depend on the server's, so the server registers itself.
 */
public final class ServerInternals {

  private static volatile @Nullable Function<Object, ServerInternals> access;

  private final Consumer<Runnable> lock;

  public ServerInternals(Consumer<Runnable> lock) {
    this.lock = lock;
  }

  /** The server's class calls this when it is initialized. */
  public static <S> void register(Class<S> type, Function<S, ServerInternals> internals) {
    access = server -> internals.apply(type.cast(server));
  }

  public static ServerInternals of(Object server) {
    return requireNonNull(access).apply(server);
  }

  /** Runs an action while no request or simulated controller can change the server's objects. */
  public void exclusively(Runnable action) {
    lock.accept(action);
  }
}
