package io.github.csihealth.csi.internal.poll;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.VolumeHealthReport;
import io.grpc.Deadline;
import java.time.Duration;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The options of a poller.
 *
 * @param timeout how long a call may take
 * @param maxCalls the maximum number of concurrent calls
 * @param spread the time over which the calls of a poll without lists are spread
 * @param secrets the secrets to send with a per-volume call
 * @param listSecrets the secrets to send with lists
 * @param onReport receives each report as soon as it is certain
 * @param onFailure receives each volume whose per-volume call has failed
 * @param isCentral whether the controller knows all polled volumes
 * @param auditSize the most volumes that a poll calls although a health list has omitted them
 * @param time the clock that times the starts of the per-volume calls
 */
public record Options(
    Duration timeout,
    int maxCalls,
    Duration spread,
    Function<String, Map<String, String>> secrets,
    Supplier<Map<String, String>> listSecrets,
    BiConsumer<String, VolumeHealthReport> onReport,
    Consumer<String> onFailure,
    boolean isCentral,
    int auditSize,
    PollTime time) {

  /** The longest deadline that gRPC supports. Much longer durations overflow as nanoseconds. */
  private static final Duration FOREVER = Duration.ofDays(100 * 365);

  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(15);

  private static final int DEFAULT_MAX_CALLS = 32;

  private static final int DEFAULT_AUDIT_SIZE = 32;

  public Options {
    checkArgument(maxCalls > 0, "maxCalls must be positive, not %s", maxCalls);
    checkArgument(auditSize >= 0, "the audit size must not be negative: %s", auditSize);
    timeout = clamp(timeout);
    spread = clamp(spread);
  }

  public Options(Duration timeout) {
    this(timeout, PollTime.SYSTEM);
  }

  public Options(Duration timeout, PollTime time) {
    this(
        timeout,
        DEFAULT_MAX_CALLS,
        /* spread= */ Duration.ZERO,
        /* secrets= */ volume -> Map.of(),
        /* listSecrets= */ Map::of,
        /* onReport= */ (volume, report) -> {},
        /* onFailure= */ volume -> {},
        /* isCentral= */ false,
        DEFAULT_AUDIT_SIZE,
        time);
  }

  private static Duration clamp(Duration time) {
    return time.isNegative() ? Duration.ZERO : Comparators.min(time, FOREVER);
  }

  /** Returns the deadline of a call that starts now. */
  public Deadline deadline() {
    return Deadline.after(timeout.toNanos(), NANOSECONDS);
  }

  public Options withMaxCalls(int value) {
    return new Options(
        timeout,
        value,
        spread,
        secrets,
        listSecrets,
        onReport,
        onFailure,
        isCentral,
        auditSize,
        time);
  }

  public Options withSpread(Duration value) {
    return new Options(
        timeout,
        maxCalls,
        value,
        secrets,
        listSecrets,
        onReport,
        onFailure,
        isCentral,
        auditSize,
        time);
  }

  public Options withSecrets(Function<String, Map<String, String>> value) {
    return new Options(
        timeout,
        maxCalls,
        spread,
        value,
        listSecrets,
        onReport,
        onFailure,
        isCentral,
        auditSize,
        time);
  }

  public Options withListSecrets(Supplier<Map<String, String>> value) {
    return new Options(
        timeout, maxCalls, spread, secrets, value, onReport, onFailure, isCentral, auditSize, time);
  }

  public Options withOnReport(BiConsumer<String, VolumeHealthReport> value) {
    return new Options(
        timeout,
        maxCalls,
        spread,
        secrets,
        listSecrets,
        value,
        onFailure,
        isCentral,
        auditSize,
        time);
  }

  public Options withOnFailure(Consumer<String> value) {
    return new Options(
        timeout,
        maxCalls,
        spread,
        secrets,
        listSecrets,
        onReport,
        value,
        isCentral,
        auditSize,
        time);
  }

  public Options withCentral(boolean value) {
    return new Options(
        timeout,
        maxCalls,
        spread,
        secrets,
        listSecrets,
        onReport,
        onFailure,
        value,
        auditSize,
        time);
  }

  public Options withAuditSize(int value) {
    return new Options(
        timeout,
        maxCalls,
        spread,
        secrets,
        listSecrets,
        onReport,
        onFailure,
        isCentral,
        value,
        time);
  }
}
