package io.github.csihealth.testkit.internal;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the testkit's other packages need of an {@code InMemoryApiServer} beyond its public methods.
 * This package may not depend on the server's, so the server registers itself.
 */
public final class ServerInternals {

  private static volatile @Nullable Function<Object, ServerInternals> access;

  private final Consumer<Runnable> lock;
  private final Supplier<List<Deletion>> deletions;

  /** An object that a client has deleted or evicted. An empty name stands for a collection. */
  public record Deletion(String plural, String namespace, String name) {
    @Override
    public String toString() {
      return plural + " " + namespace + "/" + name;
    }
  }

  public ServerInternals(Consumer<Runnable> lock, Supplier<List<Deletion>> deletions) {
    this.lock = lock;
    this.deletions = deletions;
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

  /** Returns the deletions since the server's requests were last cleared, oldest first. */
  public List<Deletion> deletions() {
    return deletions.get();
  }
}
