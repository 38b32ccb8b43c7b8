package io.github.csihealth.runtime;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.runtime.internal.client.Namespaces;
import io.github.csihealth.runtime.internal.election.ElectionSettings;
import io.github.csihealth.runtime.internal.supervision.Durations;
import java.time.Duration;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The leader election settings of a {@link HealthMonitor}: the namespace and name of the Lease, and
 * its timing. The defaults are those of the CSI sidecars.
 *
 * <table class="striped">
 * <caption>Defaults</caption>
 * <tr><th>Option</th><th>Default</th></tr>
 * <tr><td>{@linkplain #withLeaseName Lease name}</td>
 *     <td>{@link #defaultLeaseName}, followed by a hash of the monitor's
 *     {@linkplain HealthMonitor.Builder#claimSelector(String) selector} if it has one</td></tr>
 * <tr><td>{@linkplain #withTiming Lease duration}</td><td>15 seconds</td></tr>
 * <tr><td>{@linkplain #withTiming Renew deadline}</td><td>10 seconds</td></tr>
 * <tr><td>{@linkplain #withTiming Retry period}</td><td>5 seconds</td></tr>
 * </table>
 *
 * <p>Instances are immutable, so each method that sets an option returns a new instance.
 *
 * <pre>{@code
 * var election = LeaderElection.in("storage").withLeaseName("vendor-health");
 * }</pre>
 *
 * @see HealthMonitor.Builder#leaderElection(LeaderElection)
 */
@CheckReturnValue
public final class LeaderElection {
  private static final Duration DEFAULT_LEASE_DURATION = Duration.ofSeconds(15);
  private static final Duration DEFAULT_RENEW_DEADLINE = Duration.ofSeconds(10);
  private static final Duration DEFAULT_RETRY_PERIOD = Duration.ofSeconds(5);

  /** The renew deadline must be longer than this many retry periods, as in client-go. */
  private static final double MIN_RETRY_PERIODS = 1.2;

  private static final int HASH_LENGTH = 8;

  private final String namespace;
  private final Duration leaseDuration;
  private final Duration renewDeadline;
  private final Duration retryPeriod;

  /** Null for the default name, which depends on the driver and the selector. */
  private final @Nullable String leaseName;

  private LeaderElection(
      String namespace,
      @Nullable String leaseName,
      Duration leaseDuration,
      Duration renewDeadline,
      Duration retryPeriod) {
    this.namespace = namespace;
    this.leaseName = leaseName;
    this.leaseDuration = leaseDuration;
    this.renewDeadline = renewDeadline;
    this.retryPeriod = retryPeriod;
  }

  /**
   * Returns the default settings, with the Lease in this namespace.
   *
   * @throws IllegalArgumentException unless {@code namespace} has 1 to 63 of a-z, 0-9 and hyphens.
   *     Its first and last character are left to the API server to check
   */
  public static LeaderElection in(String namespace) {
    return new LeaderElection(
        Namespaces.checkName(namespace),
        /* leaseName= */ null,
        DEFAULT_LEASE_DURATION,
        DEFAULT_RENEW_DEADLINE,
        DEFAULT_RETRY_PERIOD);
  }

  /**
   * Returns settings with this Lease name, which is used exactly as given.
   *
   * @throws IllegalArgumentException unless {@code name} has 1 to 253 of a-z, 0-9, dots and
   *     hyphens. Where its dots and hyphens stand is left to the API server to check
   */
  public LeaderElection withLeaseName(String name) {
    checkArgument(
        name.matches("[a-z0-9.-]{1,253}"),
        "\"%s\" is not a valid Lease name: use up to 253 of a-z, 0-9, dots and hyphens",
        name);
    return new LeaderElection(namespace, name, leaseDuration, renewDeadline, retryPeriod);
  }

  /**
   * Returns settings with this timing.
   *
   * @param leaseDuration how long after its last renewal another replica may take the Lease, in
   *     whole seconds
   * @param renewDeadline how long a leader that cannot renew its Lease keeps writing
   * @param retryPeriod the delay between attempts to acquire or renew the Lease. A leader renews
   *     sooner if a third of {@code renewDeadline} is shorter
   * @throws IllegalArgumentException unless {@code leaseDuration} is whole seconds and longer than
   *     {@code renewDeadline}, {@code renewDeadline} is longer than 1.2 times {@code retryPeriod},
   *     and {@code retryPeriod} is positive
   */
  public LeaderElection withTiming(
      Duration leaseDuration, Duration renewDeadline, Duration retryPeriod) {
    Duration lease = Durations.capped(leaseDuration);
    checkArgument(lease.toMillis() % 1000 == 0, "the lease duration must be whole seconds");
    checkArgument(retryPeriod.compareTo(Duration.ZERO) > 0, "the retry period must be positive");
    checkArgument(
        leaseDuration.compareTo(renewDeadline) > 0
            && millis(renewDeadline) > MIN_RETRY_PERIODS * millis(retryPeriod),
        "the lease duration must be longer than the renew deadline, which must be longer than 1.2"
            + " times the retry period");
    return new LeaderElection(
        namespace,
        leaseName,
        lease,
        Durations.capped(renewDeadline),
        Durations.capped(retryPeriod));
  }

  /** Converts to milliseconds. Unlike {@link Duration#toMillis}, this does not overflow. */
  private static double millis(Duration duration) {
    return duration.toSeconds() * 1000.0 + duration.toMillisPart();
  }

  /**
   * Returns the default name of the Lease for a driver's monitors. It is the name that the upstream
   * sidecar, {@code csi-external-health-monitor-controller}, uses, so a monitor and that sidecar
   * never lead concurrently.
   *
   * <p>The names differ if the driver's name has characters other than lowercase letters, digits
   * and dots. The upstream name could then be invalid or collide with that of another driver, so
   * this method appends a hash.
   */
  public static String defaultLeaseName(String driver) {
    String name =
        "external-health-monitor-leader-"
            + driver.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "-");
    return driver.matches("[a-z0-9.]*[a-z0-9]") ? name : name + hashSuffix(driver);
  }

  ElectionSettings settingsFor(String driver, String claimSelector) {
    return new ElectionSettings(
        namespace, leaseName(driver, claimSelector), leaseDuration, renewDeadline, retryPeriod);
  }

  /** Each selector has its own default Lease, because monitors of different PVCs must all lead. */
  private String leaseName(String driver, String claimSelector) {
    if (leaseName != null) {
      return leaseName;
    }
    return defaultLeaseName(driver) + (claimSelector.isEmpty() ? "" : hashSuffix(claimSelector));
  }

  private static String hashSuffix(String text) {
    return "-" + Hashing.sha256().hashString(text, UTF_8).toString().substring(0, HASH_LENGTH);
  }
}
