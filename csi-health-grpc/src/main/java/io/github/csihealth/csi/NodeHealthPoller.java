package io.github.csihealth.csi;

import static java.util.Objects.requireNonNull;

import com.google.common.annotations.VisibleForTesting;
import com.google.common.collect.ImmutableMap;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.csi.internal.poll.Capabilities;
import io.github.csihealth.csi.internal.poll.GetCalls;
import io.github.csihealth.csi.internal.poll.Options;
import io.github.csihealth.csi.internal.poll.PollOrder;
import io.github.csihealth.csi.internal.poll.Problems;
import io.github.csihealth.model.Alpha;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Polls the node plugin of a CSI driver with {@code NodeGetVolumeHealth} and {@code
 * NodeGetStorageHealth}. For drivers from before CSI v1.13, it reads the {@code VolumeCondition} of
 * {@code NodeGetVolumeStats}.
 *
 * <pre>{@code
 * NodeHealthPoller poller = NodeHealthPoller.on(channel);
 * var data = new NodeHealthPoller.Volume("vol-1", publishPath, stagingPath);
 * NodeHealthPoller.Result result = poller.poll(List.of(data));
 * result.volumes().forEach((volume, report) -> show(volume.id(), report));
 * result.problem().ifPresent(log::warn);
 * }</pre>
 *
 * <p>By default, each call has a {@linkplain #on(Channel, Duration) timeout} of 15 seconds, at most
 * 32 calls run {@linkplain #withMaxCalls concurrently}, and no {@linkplain #withSecrets secrets}
 * are sent.
 *
 * <p>Keep one poller per driver. It is not thread-safe. A method that sets an option returns a new
 * poller, so set all options before the first poll.
 */
@Alpha("the health calls are alpha in CSI v1.14")
@CheckReturnValue
public final class NodeHealthPoller {

  /**
   * A volume to poll, at one of the paths where it is published.
   *
   * @param id the volume handle
   * @param publishPath the target path of {@code NodePublishVolume}
   * @param stagingPath the staging path, or an empty string for none. It is sent only to drivers
   *     with the {@code STAGE_UNSTAGE_VOLUME} capability
   */
  public record Volume(
      @EmptyIfMissing String id,
      @EmptyIfMissing String publishPath,
      @EmptyIfMissing String stagingPath) {
    public Volume {
      requireNonNull(id, "id");
      requireNonNull(publishPath, "publishPath");
      requireNonNull(stagingPath, "stagingPath is null: pass an empty string for none");
    }
  }

  /**
   * The outcome of one poll. Keep the last known health of anything that has no report.
   *
   * @param volumes the report of each volume. It omits volumes whose call failed, was skipped or
   *     returned no health
   * @param storage the health of the storage backends; empty if the call failed or the driver does
   *     not support it
   * @param isReachable whether {@code NodeGetCapabilities} succeeded in this poll
   * @param offersVolumeHealth whether the driver supports volume health, including the legacy
   *     {@code VolumeCondition}, according to its last known capabilities. It is true until they
   *     are known
   * @param offersStorageHealth whether the driver supports storage health, according to its last
   *     known capabilities. It is true until they are known
   * @param problem why the poll was incomplete, in one line of at most 300 characters; empty if it
   *     was complete. A missing capability is not a problem
   */
  public record Result(
      Map<Volume, VolumeHealthReport> volumes,
      Optional<StorageHealthReport> storage,
      boolean isReachable,
      boolean offersVolumeHealth,
      boolean offersStorageHealth,
      Optional<String> problem) {
    public Result {
      volumes = ImmutableMap.copyOf(volumes);
    }
  }

  private final Channel channel;
  private final Options options;
  private final Supplier<Map<String, String>> secrets;
  private final Problems problems = new Problems();
  private final PollOrder<Volume> order = PollOrder.ofNode();

  // The last known capabilities. Both count as offered until the driver has responded.
  private boolean offersVolumeHealth = true;
  private boolean offersStorageHealth = true;

  @VisibleForTesting
  NodeHealthPoller(Channel channel, Options options, Supplier<Map<String, String>> secrets) {
    this.channel = channel;
    this.options = options;
    this.secrets = secrets;
  }

  /** Returns a poller for the node plugin on this channel, with the default timeout per call. */
  public static NodeHealthPoller on(Channel channel) {
    return on(channel, Options.DEFAULT_TIMEOUT);
  }

  /** Returns a poller for the node plugin on this channel, with the given timeout per call. */
  public static NodeHealthPoller on(Channel channel, Duration timeout) {
    return new NodeHealthPoller(channel, new Options(timeout), Map::of);
  }

  /**
   * Returns a new poller that makes at most this many concurrent calls. Calls for the same volume
   * ID are never concurrent.
   *
   * @throws IllegalArgumentException if {@code maxCalls} is not positive
   */
  public NodeHealthPoller withMaxCalls(int maxCalls) {
    return new NodeHealthPoller(channel, options.withMaxCalls(maxCalls), secrets);
  }

  /**
   * Returns a new poller that sends secrets with {@code NodeGetStorageHealth}, and redacts them
   * from reports and problems.
   *
   * @param secrets returns the secrets, and is called before each such call. If it throws, the
   *     volumes are still polled, and {@link Result#problem} includes the exception's message
   */
  public NodeHealthPoller withSecrets(Supplier<Map<String, String>> secrets) {
    return new NodeHealthPoller(channel, options, secrets);
  }

  /**
   * Polls the health of the storage backends and of these volumes once, and blocks until the poll
   * ends.
   *
   * <p>It does not throw if the driver fails; check {@link Result#problem}. Failing calls are
   * limited as for {@link HealthPoller#poll}, except that a volume whose calls keep timing out
   * backs off too. If the thread is interrupted, the method returns the reports that it has so far
   * and leaves the interrupt flag set.
   */
  @CanIgnoreReturnValue
  public Result poll(Collection<Volume> volumes) {
    NodeCalls calls;
    try {
      calls = new NodeCalls(channel, Capabilities.fetchFromNode(channel, options.deadline()));
    } catch (StatusRuntimeException e) {
      problems.add("NodeGetCapabilities", e.getStatus());
      return endPoll(Map.of(), Optional.empty(), /* isReachable= */ false);
    }
    offersVolumeHealth = calls.offersVolumeHealth();
    offersStorageHealth = calls.offersStorageHealth();

    // Only the storage call sends secrets, but they are redacted from the volumes' reports too.
    Map<String, String> sentSecrets = Map.of();
    Optional<StorageHealthReport> storage = Optional.empty();
    if (offersStorageHealth) {
      Optional<Map<String, String>> storageSecrets = readSecrets();
      if (storageSecrets.isPresent()) {
        sentSecrets = storageSecrets.orElseThrow();
        storage = pollStorage(calls, sentSecrets);
      }
    }
    // Without volume health, the poll has no volumes. It then makes no calls, and the backoff of
    // the volumes from earlier polls is forgotten.
    Collection<Volume> polled = offersVolumeHealth ? volumes : List.of();
    Map<Volume, VolumeHealthReport> reports = pollVolumes(calls, polled, sentSecrets);
    return endPoll(reports, storage, /* isReachable= */ true);
  }

  /** Returns the secrets for the storage call, or adds a problem and returns empty on failure. */
  private Optional<Map<String, String>> readSecrets() {
    try {
      return Optional.of(Map.copyOf(secrets.get()));
    } catch (RuntimeException e) {
      problems.add("the secrets", e);
      return Optional.empty();
    }
  }

  private Optional<StorageHealthReport> pollStorage(
      NodeCalls calls, Map<String, String> storageSecrets) {
    problems.addSecretsToRedact(storageSecrets);
    try {
      return Optional.of(calls.getStorageHealth(storageSecrets, options.deadline()));
    } catch (StatusRuntimeException e) {
      problems.add("NodeGetStorageHealth", e.getStatus());
      return Optional.empty();
    }
  }

  private Map<Volume, VolumeHealthReport> pollVolumes(
      NodeCalls calls, Collection<Volume> volumes, Map<String, String> secretsToRedact) {
    var getCalls =
        new GetCalls<>(
            calls.volumeRpc(secretsToRedact),
            options,
            order,
            problems,
            /* onReport= */ (volume, report) -> {},
            /* onFailure= */ volume -> {});
    // A node plugin has no list, so each new volume gets its first call, even if the poll has used
    // up its budget for failed calls.
    return getCalls
        .callAll(volumes, /* spread= */ Duration.ZERO, /* firstCallsIgnoreBudget= */ true)
        .reports();
  }

  /** Returns the result of the poll, and clears its problems for the next one. */
  private Result endPoll(
      Map<Volume, VolumeHealthReport> volumes,
      Optional<StorageHealthReport> storage,
      boolean isReachable) {
    return new Result(
        volumes,
        storage,
        isReachable,
        offersVolumeHealth,
        offersStorageHealth,
        problems.summarizeAndClear().text());
  }
}
