package io.github.csihealth.runtime;

import static com.google.common.base.Preconditions.checkArgument;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import java.time.Duration;
import java.util.Locale;

/**
 * The Lease by which the replicas of a {@link HealthMonitor} elect their leader, and its timing.
 * The defaults are those of the CSI sidecars.
 *
 * <pre>{@code
 * var election = LeaderElection.in("storage").withLeaseName("vendor-health");
 * }</pre>
 */
public final class LeaderElection {
  final String namespace;
  final Duration leaseDuration;
  final Duration renewDeadline;
  final Duration retryPeriod;

  /** Empty for the default. */
  private final String leaseName;

  private LeaderElection(
      String namespace,
      String leaseName,
      Duration leaseDuration,
      Duration renewDeadline,
      Duration retryPeriod) {
    this.namespace = namespace;
    this.leaseName = leaseName;
    this.leaseDuration = leaseDuration;
    this.renewDeadline = renewDeadline;
    this.retryPeriod = retryPeriod;
  }

  /** An election with default settings and its Lease in this namespace. */
  public static LeaderElection in(String namespace) {
    return new LeaderElection(
        checkNamespace(namespace),
        "",
        Duration.ofSeconds(15),
        Duration.ofSeconds(10),
        Duration.ofSeconds(5));
  }

  static String checkNamespace(String namespace) {
    checkArgument(
        namespace.matches("[a-z0-9-]{1,63}"),
        "\"%s\" is not a valid namespace: use up to 63 of a-z, 0-9 and hyphens",
        namespace);
    return namespace;
  }

  /**
   * Sets the name of the Lease. The default is {@link #defaultLeaseName}; with a {@linkplain
   * HealthMonitor.Builder#claimSelector selector}, a hash of it is appended.
   */
  public LeaderElection withLeaseName(String name) {
    checkArgument(
        name.matches("[a-z0-9.-]{1,253}"),
        "\"%s\" is not a valid Lease name: use up to 253 of a-z, 0-9, dots and hyphens",
        name);
    return new LeaderElection(namespace, name, leaseDuration, renewDeadline, retryPeriod);
  }

  /**
   * Sets the timing, by default 15, 10 and 5 seconds.
   *
   * @param leaseDuration after which a Lease that is not renewed is free again, in whole seconds
   * @param renewDeadline after which a leader that cannot renew its Lease stops writing
   * @param retryPeriod between two attempts to acquire or renew the Lease
   */
  public LeaderElection withTiming(
      Duration leaseDuration, Duration renewDeadline, Duration retryPeriod) {
    checkArgument(leaseDuration.toMillis() % 1000 == 0, "the lease duration must be whole seconds");
    checkArgument(retryPeriod.compareTo(Duration.ZERO) > 0, "the retry period must be positive");
    checkArgument(
        leaseDuration.compareTo(renewDeadline) > 0
            && renewDeadline.toMillis() > 1.2 * retryPeriod.toMillis(),
        "the lease duration must be longer than the renew deadline, which must be longer than 1.2"
            + " times the retry period");
    return new LeaderElection(namespace, leaseName, leaseDuration, renewDeadline, retryPeriod);
  }

  /**
   * The Lease of a driver's monitors. It is that of the upstream sidecar, so that both exclude each
   * other, unless the driver's name has other characters than lower-case letters, digits and dots:
   * then the upstream name may be illegal, or that of another driver, too.
   */
  public static String defaultLeaseName(String driver) {
    String name =
        "external-health-monitor-leader-"
            + driver.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "-");
    return driver.matches("[a-z0-9.]*[a-z0-9]") ? name : name + hash(driver);
  }

  /** Monitors of different PVCs must all lead. */
  String leaseName(String driver, String claimSelector) {
    return leaseName.isEmpty()
        ? defaultLeaseName(driver) + (claimSelector.isEmpty() ? "" : hash(claimSelector))
        : leaseName;
  }

  private static String hash(String text) {
    return "-" + Hashing.sha256().hashString(text, UTF_8).toString().substring(0, 8);
  }
}
