package io.github.csihealth.runtime;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.runtime.internal.monitor.DriverSource;
import io.github.csihealth.runtime.internal.monitor.SecretName;
import io.github.csihealth.runtime.internal.monitor.Source;
import io.github.csihealth.runtime.internal.supervision.Durations;
import io.grpc.Channel;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Makes a CSI driver the source of a {@link HealthMonitor}. It requires {@code csi-health-grpc}.
 *
 * <table class="striped">
 * <caption>Defaults</caption>
 * <tr><th>Option</th><th>Default</th></tr>
 * <tr><td>{@link #withPerVolumeInterval withPerVolumeInterval}</td>
 *     <td>The monitor's {@linkplain HealthMonitor.Builder#interval(Duration) interval}</td></tr>
 * <tr><td>{@link #withVolumeSecrets withVolumeSecrets}</td>
 *     <td>No Secret is sent with per-volume calls</td></tr>
 * <tr><td>{@link #withListSecret withListSecret}</td>
 *     <td>No Secret is sent with list calls</td></tr>
 * <tr><td>{@link #withPoller withPoller}</td>
 *     <td>The defaults of {@link HealthPoller}, with the monitor's
 *     {@linkplain HealthMonitor.Builder#timeout(Duration) timeout}</td></tr>
 * </table>
 *
 * <p>Instances are immutable, so each method that sets an option returns a new instance.
 *
 * <pre>{@code
 * HealthMonitor.builder(api, "csi.vendor.com").source(CsiSource.of(channel)).start();
 * }</pre>
 *
 * <p>The monitor lists health or polls each volume, depending on the driver's capabilities; see
 * {@link HealthPoller}. While lists fail, it polls each volume instead, so health stays up to date.
 * A replica whose driver does not respond for one lease duration gives up its leadership.
 *
 * <h2>Deleted volumes</h2>
 *
 * <p>A driver should report a volume that was deleted on the backend as {@code
 * Inaccessible/VolumeNotFound}, in its list too. If it only returns {@code NOT_FOUND}, the monitor
 * infers the deletion of a volume that it has seen in a list, and stores that condition itself. Any
 * other volume that the driver does not find may belong to another node, so its PVC only turns
 * stale. If one controller plugin knows all volumes, say so, and those PVCs get the condition too:
 *
 * <pre>{@code
 * HealthMonitor.builder(api, "csi.vendor.com")
 *     .source(CsiSource.of(channel).withPoller(poller -> poller.withCentralController(true)))
 *     .start();
 * }</pre>
 *
 * <p>Use {@link HealthPoller#withCentralController withCentralController} only if one controller
 * plugin knows all volumes, and does not return {@code NOT_FOUND} for errors of its backend.
 * Otherwise, working volumes are reported as deleted. If all of several volumes vanish at once, the
 * monitor assumes an outage, and reports no deletion.
 */
@CheckReturnValue
public final class CsiSource {
  private final Channel channel;
  private final UnaryOperator<HealthPoller> pollerOptions;
  private final Optional<Duration> perVolumeInterval;
  private final boolean usesVolumeSecrets;
  private final Optional<SecretName> listSecret;

  private CsiSource(
      Channel channel,
      UnaryOperator<HealthPoller> pollerOptions,
      Optional<Duration> perVolumeInterval,
      boolean usesVolumeSecrets,
      Optional<SecretName> listSecret) {
    this.channel = channel;
    this.pollerOptions = pollerOptions;
    this.perVolumeInterval = perVolumeInterval;
    this.usesVolumeSecrets = usesVolumeSecrets;
    this.listSecret = listSecret;
  }

  /**
   * Returns a source that polls the controller plugin on this channel. Close the channel yourself,
   * after the monitor.
   *
   * @throws IllegalStateException if {@code csi-health-grpc} is missing from your dependencies
   */
  public static CsiSource of(Channel channel) {
    requireGrpcModule();
    return new CsiSource(
        requireNonNull(channel, "channel"),
        UnaryOperator.identity(),
        /* perVolumeInterval= */ Optional.empty(),
        /* usesVolumeSecrets= */ false,
        /* listSecret= */ Optional.empty());
  }

  /** Fails fast if the optional dependency is missing. Otherwise the monitor would fail later. */
  private static void requireGrpcModule() {
    try {
      // A class literal loads the class, and needs no reflection metadata in a native image.
      var _ = HealthPoller.class;
    } catch (NoClassDefFoundError e) {
      throw new IllegalStateException(
          "CsiSource cannot find HealthPoller. Add io.github.csihealth:csi-health-grpc to your dependencies",
          e);
    }
  }

  /**
   * Returns a source that customizes its {@link HealthPoller}, as in {@code poller ->
   * poller.withCentralController(true)}. The function replaces that of an earlier call. The monitor
   * overrides {@code onReport}, {@code onFailure} and {@code spreadOver}.
   */
  public CsiSource withPoller(UnaryOperator<HealthPoller> options) {
    return new CsiSource(channel, options, perVolumeInterval, usesVolumeSecrets, listSecret);
  }

  /**
   * Returns a source with this poll interval for a driver that cannot list health. The per-volume
   * calls are spread over the interval, except in the first poll.
   *
   * @throws IllegalArgumentException if {@code interval} is not positive
   */
  public CsiSource withPerVolumeInterval(Duration interval) {
    checkArgument(interval.compareTo(Duration.ZERO) > 0, "the interval must be positive");
    return new CsiSource(
        channel,
        pollerOptions,
        Optional.of(Durations.capped(interval)),
        usesVolumeSecrets,
        listSecret);
  }

  /**
   * Returns a source that sends the Secret that a PersistentVolume references with each call for
   * that volume. It uses the {@code controllerExpandSecretRef}, or else the {@code
   * controllerPublishSecretRef}, or else the provisioner's deletion Secret. This requires the
   * {@code get} permission on those Secrets.
   */
  public CsiSource withVolumeSecrets() {
    return new CsiSource(
        channel, pollerOptions, perVolumeInterval, /* usesVolumeSecrets= */ true, listSecret);
  }

  /**
   * Returns a source that sends this Secret with list calls. This requires the {@code get}
   * permission on the Secret.
   */
  public CsiSource withListSecret(String namespace, String name) {
    var secret = Optional.of(new SecretName(namespace, name));
    return new CsiSource(channel, pollerOptions, perVolumeInterval, usesVolumeSecrets, secret);
  }

  Source newSource() {
    return new DriverSource(
        new DriverSource.Options(
            channel, pollerOptions, perVolumeInterval, usesVolumeSecrets, listSecret));
  }
}
