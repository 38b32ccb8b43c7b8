package io.github.csihealth.testkit.internal;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Gives the testkit's other packages access to methods of {@code InMemoryApiServer} that are not
 * public API. This package must not depend on the server's package, so the server's class calls
 * {@link #register}, and {@link #of} takes the server as an {@code Object}.
 */
public final class ServerInternals {

  /** Null until the server's class is initialized, which happens before any server exists. */
  private static volatile @Nullable Function<Object, ServerInternals> accessor;

  private final Consumer<Runnable> exclusiveRunner;
  private final Supplier<List<Deletion>> deletions;
  private final Supplier<List<String>> erasedFaults;
  private final Runnable testDeletionsForgetter;
  private final Consumer<Boolean> unusualReadsSetter;

  /**
   * An object that a client has deleted or evicted.
   *
   * @param plural the resource, such as {@code pods}
   * @param name the name of the object; empty for the deletion of a whole collection
   */
  public record Deletion(String plural, String namespace, String name) {
    @Override
    public String toString() {
      return plural + " " + namespace + "/" + name;
    }
  }

  public ServerInternals(
      Consumer<Runnable> exclusiveRunner,
      Supplier<List<Deletion>> deletions,
      Supplier<List<String>> erasedFaults,
      Runnable testDeletionsForgetter,
      Consumer<Boolean> unusualReadsSetter) {
    this.testDeletionsForgetter = testDeletionsForgetter;
    this.exclusiveRunner = exclusiveRunner;
    this.deletions = deletions;
    this.erasedFaults = erasedFaults;
    this.unusualReadsSetter = unusualReadsSetter;
  }

  /**
   * Sets how {@link #of} gets the internals of a server. The server's static initializer calls it.
   */
  public static <S> void register(Class<S> type, Function<S, ServerInternals> internals) {
    accessor = server -> internals.apply(type.cast(server));
  }

  /** Returns the internals of an {@code InMemoryApiServer}. */
  public static ServerInternals of(Object server) {
    return requireNonNull(accessor).apply(server);
  }

  /** Runs an action while no request or simulated controller can change the server's objects. */
  public void exclusively(Runnable action) {
    exclusiveRunner.accept(action);
  }

  /**
   * Enables or disables read behavior that is valid but rare on a real server. When enabled, a list
   * with a {@code limit} returns an empty page and then one object per page, and a watch that
   * allows bookmarks gets one after each change. It is disabled by default.
   */
  public void setUnusualReads(boolean enabled) {
    unusualReadsSetter.accept(enabled);
  }

  /**
   * Returns the PVCs that have lost a fault which the test has stored, as {@code namespace/name}.
   */
  public List<String> claimsWithErasedFaults() {
    return erasedFaults.get();
  }

  /** Treats the calls of the server's {@code delete} so far as those of the code under test. */
  public void blameOperatorForAllDeletions() {
    testDeletionsForgetter.run();
  }

  /** Returns the deletions since the server's requests were last cleared, oldest first. */
  public List<Deletion> deletions() {
    return deletions.get();
  }
}
