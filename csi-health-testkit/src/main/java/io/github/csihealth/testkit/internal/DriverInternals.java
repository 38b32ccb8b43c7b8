package io.github.csihealth.testkit.internal;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Gives access to the calls that a {@code FakeDriver} has recorded, which are not public API. This
 * package must not depend on the driver's package, so the driver's class calls {@link #register},
 * and {@link #recordedCalls} takes the driver as an {@code Object}.
 */
public final class DriverInternals {

  /** Null until the driver's class is initialized, which happens before any driver exists. */
  private static volatile @Nullable Function<Object, List<RecordedCall>> accessor;

  /**
   * The metadata of an RPC that the driver has received.
   *
   * @param method the full method name, such as {@code csi.v1.Controller/ControllerGetVolumeHealth}
   * @param authority the value of the {@code :authority} header
   * @param timeLeft the time that remained until the deadline when the RPC arrived; empty if it had
   *     no deadline
   */
  public record RecordedCall(String method, String authority, Optional<Duration> timeLeft) {}

  private DriverInternals() {}

  /** Sets how to get the calls of a driver. The driver's static initializer calls it. */
  public static <D> void register(Class<D> type, Function<D, List<RecordedCall>> calls) {
    accessor = driver -> calls.apply(type.cast(driver));
  }

  /** Returns the last 1,000 calls of a {@code FakeDriver} across all methods, oldest first. */
  public static List<RecordedCall> recordedCalls(Object driver) {
    return requireNonNull(accessor).apply(driver);
  }
}
