package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.internal.claims.ClaimStorage;
import io.github.csihealth.reconcile.internal.claims.HeartbeatPublisher;
import io.github.csihealth.reconcile.internal.claims.TrackedClaims;
import io.github.csihealth.reconcile.internal.events.EventRecorder;
import io.github.csihealth.reconcile.internal.events.EventSubject;
import io.github.csihealth.reconcile.internal.events.HealthEvent;
import io.github.csihealth.reconcile.internal.queue.RateLimit;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A volume health controller without I/O. PVCs, PVs, reports and responses go in, and requests for
 * the API server come out. Most users should start with {@code HealthMonitor} in {@code
 * csi-health-runtime}, which runs this class on a Kubernetes client.
 *
 * <pre>{@code
 * var controller = ClaimHealthController.forDriver("csi.vendor.com");
 * controller.observe(claim); // from your informers
 * controller.observe(volume);
 * controller.report(poller.poll(controller.volumes(), controller.unhealthyVolumes()), Instant.now());
 * controller.sendDue(client, Instant::now); // and again at nextWakeUp()
 * }</pre>
 *
 * <p>For each PVC it tracks what is reported, stored and announced by an Event, and returns
 * requests until they agree. It is thread-safe, starts no thread and reads no clock. The same calls
 * always produce the same requests.
 */
public final class ClaimHealthController extends HealthController {
  private final TrackedClaims claims;
  private final EventRecorder events;
  private final Optional<HeartbeatPublisher> heartbeat;
  private final boolean missingVolumeCondition;

  private ClaimHealthController(Builder options) {
    super(options.log);
    missingVolumeCondition = options.missingVolumeCondition;
    var own = addQueue(new RateLimit(Double.POSITIVE_INFINITY, 1), 2);
    int factor = EventRecorder.RATE_FACTOR;
    var ofEvents =
        addQueue(
            new RateLimit(factor * options.qps, (long) factor * options.burst),
            options.maxConcurrent);
    var ofPatches = addQueue(new RateLimit(options.qps, options.burst), options.maxConcurrent);
    events = new EventRecorder(options.eventSource, ofEvents, own);
    events.history.inherit(options.openWarnings);
    if (options.eventHistory) {
      events.history.load(Set.of(""));
    }
    heartbeat =
        Optional.ofNullable(options.heartbeatNamespace)
            .map(
                namespace ->
                    new HeartbeatPublisher(
                        namespace, options.driver, options.shard, options.pollInterval, own));
    var storage =
        new ClaimStorage(options.driver, options.annotations, options.explicitHealth, time);
    claims = new TrackedClaims(storage, ofPatches, events, heartbeat);
  }

  /** A controller with default options for the volumes of this CSI driver. */
  public static ClaimHealthController forDriver(String name) {
    return builder(name).build();
  }

  /** Configures a controller for the volumes of this CSI driver. */
  public static Builder builder(String driver) {
    return new Builder(driver);
  }

  @Override
  void tidyUp() {
    claims.tidyUp();
    events.history.tidyUp();
  }

  /** Records a PVC that was added or changed. It replaces an earlier one with the same name. */
  public synchronized void observe(Claim claim) {
    claims.observe(claim);
  }

  /** Records a PV that was added or changed. Pass those of other drivers too. */
  public synchronized void observe(PersistentVolume volume) {
    claims.observe(volume);
  }

  /**
   * Records all PVCs and PVs, and forgets the others. Instead of handling watch events, you can
   * pass your informers' caches before each poll, at least once a minute: after that, a write that
   * they do not show costs another request.
   */
  public synchronized void observeAll(
      Collection<Claim> allClaims, Collection<PersistentVolume> allVolumes) {
    claims.observeAll(allClaims, allVolumes);
  }

  /**
   * Records that a PVC was deleted, or no longer matches your selector. Its last report goes too.
   */
  public synchronized void forgetClaim(String uid) {
    claims.forgetClaim(uid);
  }

  /** Records that a PV was deleted. */
  public synchronized void forgetVolume(String name) {
    claims.forgetVolume(name);
  }

  /** The handles of the driver's bound volumes, those without a report first. */
  public synchronized List<String> volumes() {
    return claims.volumes();
  }

  /**
   * The handles that need an explicit report even if a list omits them: those that are reported,
   * stored or announced as unhealthy or unknown, then those to be marked Healthy.
   */
  public synchronized List<String> unhealthyVolumes() {
    return claims.unhealthyVolumes();
  }

  /**
   * Records the result of a poll.
   *
   * @param reports by volume handle. A PVC whose volume is omitted keeps its health and its pending
   *     writes
   * @param now becomes the {@code lastTransitionTime}, however late the write is sent
   */
  public synchronized void report(Map<String, VolumeHealthReport> reports, Instant now) {
    time.advance(now);
    claims.report(reports, now);
  }

  /** Records one report, such as from a poll that is still running. */
  public synchronized void report(String volumeHandle, VolumeHealthReport report, Instant now) {
    time.advance(now);
    claims.report(volumeHandle, report, now);
  }

  /**
   * Records a failed call from a poll that is still running. The PVC keeps its health, but the
   * heartbeat stops vouching for it until a poll {@linkplain #confirm confirms} it.
   */
  public synchronized void reportFailure(String volumeHandle, Instant now) {
    time.advance(now);
    claims.reportFailure(volumeHandle);
  }

  /**
   * Records that volumes were deleted on the backend. Until its next report, the PVC of each has
   * the Warning Event {@code VolumeHealthNotFound} and is in {@link
   * ControllerSnapshot#missingClaims}. Its adverse conditions stay.
   *
   * @param volumeHandles such as {@code poller.missingVolumes()}, after each poll
   */
  public synchronized void reportMissing(Collection<String> volumeHandles, Instant now) {
    time.advance(now);
    volumeHandles.forEach(handle -> claims.reportMissing(handle, missingVolumeCondition, now));
  }

  /**
   * Records which volumes the last poll checked successfully. The {@linkplain Builder#heartbeat
   * heartbeat} vouches only for those. Call it after {@link #report(Map, Instant)}, also if the
   * poll failed.
   *
   * <p>All existing PVCs and PVs must have been observed before the first call, preferably through
   * watch events, because a changed PVC is stale until you observe it.
   *
   * @param isConfirmed takes a volume handle: {@code poller::isConfirmed}, or {@code
   *     reports::containsKey} if your source never repeats old reports, as a poller does after a
   *     failure
   * @param pollStart when the poll began. A volume is replaced only after a poll that began when it
   *     was due
   */
  public synchronized void confirm(Predicate<String> isConfirmed, Instant pollStart, Instant now) {
    time.advance(now);
    heartbeat.ifPresent(publisher -> claims.confirm(isConfirmed, pollStart));
  }

  /**
   * Like {@link #confirm(Predicate, Instant, Instant)}, if you do not know when the poll began. It
   * counts from the end of the poll before, so a replacement waits for one more poll.
   */
  public synchronized void confirm(Predicate<String> isConfirmed, Instant now) {
    time.advance(now);
    heartbeat.ifPresent(publisher -> claims.confirm(isConfirmed, publisher.earliestPollStart()));
  }

  /**
   * Whether the first attempt to list earlier Events has ended. Poll after that, or a recovery
   * during a restart may be announced one poll later.
   */
  public synchronized boolean isReadyToPoll() {
    return !events.history.isLoading();
  }

  /**
   * A last request to send when you stop the controller, after all others have ended. Without it,
   * the heartbeat vouches for up to another minute. It cannot overwrite the heartbeat of a
   * successor.
   */
  public synchronized Optional<ControllerRequest> withdrawHeartbeat() {
    return heartbeat.flatMap(HeartbeatPublisher::withdrawal).map(ControllerRequest::new);
  }

  /** The current state, for metrics. It visits every PVC. */
  public synchronized ControllerSnapshot snapshot() {
    return claims.snapshot();
  }

  /** The options of a controller. An invalid value causes an {@link IllegalArgumentException}. */
  public static final class Builder {
    private final String driver;
    private boolean annotations;
    private boolean explicitHealth;
    private boolean missingVolumeCondition;
    private double qps = 5;
    private int burst = 10;
    private int maxConcurrent = 10;
    private String eventSource;
    private boolean eventHistory = true;
    private Map<EventSubject, HealthEvent> openWarnings = Map.of();
    private @Nullable String heartbeatNamespace;
    private Duration pollInterval = Duration.ZERO;
    private String shard = "";
    private BiConsumer<Level, Supplier<String>> log = (level, message) -> {};

    private Builder(String driver) {
      checkArgument(
          !driver.isBlank(), "the driver name is empty; pass the spec.csi.driver of your PVs");
      this.driver = driver;
      eventSource = "health-monitor-" + driver;
    }

    /** See {@link ClaimHealthWriter#withAnnotations}. Disabled by default. */
    public Builder annotations(boolean enabled) {
      annotations = enabled;
      return this;
    }

    /** See {@link ClaimHealthWriter#withExplicitHealth}. Disabled by default. */
    public Builder explicitHealth(boolean enabled) {
      explicitHealth = enabled;
      return this;
    }

    /**
     * Whether a {@linkplain ClaimHealthController#reportMissing missing volume} also gets the
     * condition {@code Inaccessible/VolumeNotFound}. Disabled by default, because automation may
     * act on it.
     */
    public Builder missingVolumeCondition(boolean enabled) {
      missingVolumeCondition = enabled;
      return this;
    }

    /**
     * Limits PVC patches, by default to 5 per second with a burst of 10. Events have their own
     * limit, ten times as high.
     *
     * @param qps {@link Double#POSITIVE_INFINITY} for no limit
     */
    public Builder rateLimit(double qps, int burst) {
      checkArgument(qps > 0, "qps must be positive, not %s", qps);
      checkArgument(burst > 0, "burst must be positive, not %s", burst);
      this.qps = qps;
      this.burst = burst;
      return this;
    }

    /**
     * Limits the PVC patches that await a response, and separately the Events. The default is 10.
     */
    public Builder maxConcurrentRequests(int max) {
      checkArgument(max > 0, "maxConcurrentRequests must be positive, not %s", max);
      maxConcurrent = max;
      return this;
    }

    /**
     * Sets the {@code source.component} of Events. The default is {@code health-monitor-<driver>}.
     */
    public Builder eventSource(String component) {
      checkArgument(
          component.matches("[\\w./-]+"),
          "the Event source \"%s\" must consist of letters, digits and _./-",
          component);
      eventSource = component;
      return this;
    }

    /**
     * Whether to list earlier Events at startup, to announce a recovery during a restart. Enabled
     * by default; without the permission, it costs one rejected request.
     */
    public Builder eventHistory(boolean enabled) {
      eventHistory = enabled;
      return this;
    }

    /**
     * Continues the Events of a controller that has stopped, such as that of this process's last
     * term as leader. Recoveries since then are announced even if Events cannot be listed. Its
     * reports are not taken over, because they may be outdated.
     */
    public Builder after(ClaimHealthController predecessor) {
      synchronized (predecessor) {
        openWarnings = predecessor.events.openWarnings();
      }
      return this;
    }

    /**
     * Publishes a {@link Heartbeat}. Call {@link ClaimHealthController#confirm} after each poll.
     *
     * @param namespace of the Lease. Tenants must not have write access to it
     * @param pollInterval if no poll ends for twice this time plus a minute, the heartbeat vouches
     *     for nothing
     */
    public Builder heartbeat(String namespace, Duration pollInterval) {
      checkArgument(
          namespace.matches("[a-z0-9-]{1,63}"),
          "\"%s\" is not a valid namespace for the heartbeat",
          namespace);
      checkArgument(
          !pollInterval.isNegative(), "pollInterval must not be negative: %s", pollInterval);
      heartbeatNamespace = namespace;
      this.pollInterval = pollInterval;
      return this;
    }

    /**
     * Gives this controller its own heartbeat, if others monitor other PVCs of the same driver.
     * Pass any stable text, such as your label selector.
     */
    public Builder shard(String name) {
      shard = name;
      return this;
    }

    /**
     * Receives transitions at INFO, problems at WARNING and decisions at DEBUG, for example {@code
     * System.getLogger("health")::log}. It must not call the controller. By default nothing is
     * logged.
     */
    public Builder log(BiConsumer<Level, Supplier<String>> log) {
      this.log = log;
      return this;
    }

    /** A controller that has observed nothing yet. */
    public ClaimHealthController build() {
      return new ClaimHealthController(this);
    }
  }
}
