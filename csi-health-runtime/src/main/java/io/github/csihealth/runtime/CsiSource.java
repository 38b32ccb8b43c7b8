package io.github.csihealth.runtime;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import io.github.csihealth.csi.HealthPoller;
import io.grpc.Channel;
import java.time.Duration;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * A CSI driver as the source of a {@link HealthMonitor}. It needs {@code csi-health-proto}, and is
 * immutable.
 *
 * <pre>{@code
 * HealthMonitor.builder(api, "csi.vendor.com").source(CsiSource.of(channel)).start();
 * }</pre>
 *
 * <p>The monitor lists or polls each volume, as the driver's capabilities allow; see {@link
 * HealthPoller}. A replica whose driver does not respond for one lease duration gives up its
 * leadership.
 */
public final class CsiSource {
  final Channel channel;
  final UnaryOperator<HealthPoller> pollerOptions;
  final Optional<Duration> perVolumeInterval;
  final boolean usesVolumeSecrets;
  final Optional<SecretName> listSecret;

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

  /** The controller plugin at this channel. You close the channel, after the monitor. */
  public static CsiSource of(Channel channel) {
    return new CsiSource(
        requireNonNull(channel, "channel"),
        UnaryOperator.identity(),
        Optional.empty(),
        false,
        Optional.empty());
  }

  /**
   * Sets options of the poller, such as {@code poller -> poller.withCentralController(true)}. The
   * monitor sets {@code onReport}, {@code onFailure} and {@code spreadOver} itself.
   */
  public CsiSource withPoller(UnaryOperator<HealthPoller> options) {
    return new CsiSource(channel, options, perVolumeInterval, usesVolumeSecrets, listSecret);
  }

  /**
   * Sets the poll interval for a driver that cannot list health. The calls are spread over it,
   * except in the first poll. The default is the monitor's interval.
   */
  public CsiSource withPerVolumeInterval(Duration interval) {
    checkArgument(interval.compareTo(Duration.ZERO) > 0, "the interval must be positive");
    return new CsiSource(
        channel, pollerOptions, Optional.of(interval), usesVolumeSecrets, listSecret);
  }

  /**
   * Passes the Secret that a PV references in each call for its volume. This needs the permission
   * to get those Secrets.
   */
  public CsiSource withVolumeSecrets() {
    return new CsiSource(channel, pollerOptions, perVolumeInterval, true, listSecret);
  }

  /** Passes this Secret in list calls. This needs the permission to get it. */
  public CsiSource withListSecret(String namespace, String name) {
    var secret = Optional.of(new SecretName(namespace, name));
    return new CsiSource(channel, pollerOptions, perVolumeInterval, usesVolumeSecrets, secret);
  }
}
