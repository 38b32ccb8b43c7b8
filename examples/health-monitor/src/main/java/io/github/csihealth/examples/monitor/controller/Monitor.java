package io.github.csihealth.examples.monitor.controller;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.toMap;

import com.google.common.base.Ticker;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.examples.monitor.controller.BoundClaims.BoundClaim;
import io.github.csihealth.examples.monitor.controller.KnownHealth.News;
import io.github.csihealth.examples.monitor.kubernetes.ApiClient;
import io.github.csihealth.examples.monitor.kubernetes.SecretName;
import io.github.csihealth.examples.monitor.kubernetes.Secrets;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.examples.monitor.telemetry.Reminder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ClaimHealthWriter;
import io.github.csihealth.reconcile.ClaimWrite;
import io.github.csihealth.reconcile.Plan;
import io.github.csihealth.reconcile.Plan.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes what the driver reports about volumes to their claims.
 *
 * <p>{@link #run} asks the driver again and again, and puts the claims whose report changed into a
 * queue. So do the informers of {@link BoundClaims} with claims that changed. Workers take them out
 * and {@linkplain #reconcile reconcile} them.
 */
public final class Monitor implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Monitor.class);

  /**
   * How the monitor works.
   *
   * @param listInterval between polls of a driver that lists its volumes
   * @param getInterval between polls of a driver that is asked for each volume
   * @param claimSelector the label selector of the claims to monitor; empty for all
   * @param annotates whether health goes to annotations while the status does not take it
   * @param secretsOfVolumes whether the driver gets the Secrets that its volumes name
   * @param secretOfLists the Secret that the driver gets when it lists its volumes
   * @param workers how many claims are reconciled, and how many calls to the driver are made, at
   *     the same time
   * @param reportsHealthy whether Healthy and Unknown are stored too
   */
  public record Settings(
      Duration listInterval,
      Duration getInterval,
      String claimSelector,
      boolean annotates,
      boolean secretsOfVolumes,
      Optional<SecretName> secretOfLists,
      int workers,
      WriteRate writeRate,
      boolean reportsHealthy) {}

  /** Is told what happens. What it throws is logged, and stops nothing. */
  interface Observer {

    /** The driver reports another health than people know. */
    void changed(Claim claim, News news);

    /** The API server accepted a patch. It may have dropped the health, though. */
    void written(Claim claim, ClaimWrite write, boolean isKept);

    /** The driver has begun to report something about a claim that cannot be written as it is. */
    void invalid(Claim claim, VolumeHealthReport report);

    /** The driver was asked for all volumes, and has answered. */
    default void polled() {}

    /** A claim, by its key, was seen to. */
    default void planned(String claim, Reason reason) {}
  }

  private final KubernetesClient client;
  private final Driver driver;

  /** It makes its calls as fast as they are answered. */
  private final HealthPoller firstPoller;

  private final Settings settings;
  private final Patches patches;
  private final Observer observer;
  private final ClaimHealthWriter writer;
  private final WorkQueue queue;

  /** PVCs that only lack Healthy or Unknown. They wait until the other queue is idle. */
  private final WorkQueue lowPriority;

  private final BoundClaims claims;
  private final KnownHealth known = new KnownHealth();

  private final Reminder reminder = new Reminder(Duration.ofMinutes(10));

  /** What the driver reports, by volume handle. */
  private final Map<String, VolumeHealthReport> reports = new ConcurrentHashMap<>();

  /** When a poll began or got its last report, by the elapsed clock; null between two polls. */
  private volatile @Nullable Long lastSign;

  /**
   * A monitor that does nothing yet.
   *
   * @param mayWrite asked before each write
   */
  public Monitor(
      KubernetesClient client,
      Driver driver,
      HealthPoller poller,
      Settings settings,
      BooleanSupplier mayWrite,
      Observer observer) {
    this.client = client;
    this.driver = driver;
    this.settings = settings;
    this.patches = new Patches(new ApiClient(client), settings.writeRate(), mayWrite);
    this.observer = observer;
    var plain = ClaimHealthWriter.forDriver(driver.name());
    var inStatus = settings.reportsHealthy() ? plain.withExplicitHealth() : plain;
    writer = settings.annotates() ? inStatus.withAnnotations() : inStatus;
    queue = new WorkQueue(settings.workers(), this::reconcile);
    lowPriority = new WorkQueue(1, this::reconcileWhenIdle);
    claims =
        new BoundClaims(
            client,
            driver.name(),
            settings.claimSelector(),
            settings.annotates(),
            this::enqueueIfReported);
    firstPoller = withSecrets(poller).withMaxCalls(settings.workers()).onReport(this::report);
  }

  /**
   * Lists the claims and volumes of the cluster.
   *
   * @throws ExecutionException if that is not possible
   */
  public void start() throws ExecutionException, InterruptedException {
    claims.start();
  }

  private HealthPoller withSecrets(HealthPoller poller) {
    var secrets = new Secrets(client, Ticker.systemTicker(), LOG::warn);
    return poller
        .withSecrets(
            volume ->
                claims
                    .secretOfVolume(volume)
                    .filter(name -> settings.secretsOfVolumes())
                    .map(name -> secrets.get(name, "volume " + volume))
                    .orElse(Map.of()))
        .withListSecrets(
            () ->
                settings.secretOfLists().map(name -> secrets.get(name, "lists")).orElse(Map.of()));
  }

  /**
   * Works until its thread is interrupted.
   *
   * <p>A driver that does not list its volumes is asked for each of them once in an interval, at an
   * even pace. Only the first poll is as quick as the driver, so that people soon see how things
   * are.
   *
   * @throws ExitException if the driver cannot be monitored any more
   */
  public void run() throws ExitException, InterruptedException {
    HealthPoller evenPoller = firstPoller.spreadOver(settings.getInterval());
    HealthPoller poller = firstPoller;
    while (true) {
      driver.requireSame();
      long start = System.nanoTime();
      lastSign = start;
      try {
        poll(poller);
      } catch (RuntimeException e) {
        LOG.error("a poll failed unexpectedly", e);
      }
      lastSign = null;
      Duration pause = settings.listInterval();
      if (!poller.lists()) {
        pause =
            poller == firstPoller
                ? Duration.ZERO
                : settings.getInterval().minusNanos(System.nanoTime() - start);
        poller = evenPoller;
      }
      Thread.sleep(Math.max(0, pause.toMillis()));
    }
  }

  private void poll(HealthPoller poller) {
    List<BoundClaim> bound = claims.all();
    known.retain(bound);
    Map<String, VolumeHealthReport> certain =
        poller.poll(
            // Those of which nothing is known come first.
            bound.stream()
                .map(BoundClaim::volumeHandle)
                .sorted(comparing(reports::containsKey))
                .toList(),
            Stream.concat(
                    bound.stream().filter(this::isUnhealthy),
                    bound.stream()
                        .filter(claim -> writer.awaitsHealthyReport(claim.claim(), Instant.now())))
                .map(BoundClaim::volumeHandle)
                .toList());
    reports.keySet().retainAll(certain.keySet());
    if (poller.problem().isEmpty() || !certain.isEmpty()) {
      observe(observer::polled);
    }
    if (!Thread.currentThread().isInterrupted()) { // It is no problem that the monitor is to end.
      poller
          .problem()
          .filter(reminder::isDue)
          .ifPresent(problem -> LOG.warn("stored health stays as it is: {}", problem));
    }
  }

  /** Takes a report during a poll, and sees to the claims of its volume. */
  private void report(String volume, VolumeHealthReport report) {
    lastSign = System.nanoTime();
    boolean isNew = !report.equals(reports.put(volume, report));
    for (BoundClaim claim : claims.ofVolume(volume)) {
      if (isNew && !report.problems().isEmpty()) {
        observe(() -> observer.invalid(claim.claim(), report));
      }
      if (isNew || !isSettled(claim, report)) {
        queue.add(claim.key());
      }
    }
  }

  /** Whether the claim stores conditions, or would if the API server took them. */
  private boolean isUnhealthy(BoundClaim claim) {
    return !claim.stored().conditions().isEmpty() || !health(claim).conditions().isEmpty();
  }

  /** The health of a claim as the driver reports it, or else as it is stored. */
  private VolumeHealthStatus health(BoundClaim claim) {
    return known.of(claim, reports.get(claim.volumeHandle()), Instant.now());
  }

  /** The health of all bound claims, by key. */
  public Map<String, VolumeHealthStatus> health() {
    return claims.all().stream().collect(toMap(BoundClaim::key, this::health));
  }

  /** Whether nothing is left to do about a claim until its report changes. */
  private boolean isSettled(BoundClaim claim, VolumeHealthReport report) {
    return report.conditions().isEmpty()
        || (!claim.stored().conditions().isEmpty() && !settings.annotates());
  }

  private void enqueueIfReported(String key) {
    if (claims.get(key).filter(claim -> reports.containsKey(claim.volumeHandle())).isPresent()) {
      queue.add(key);
    }
  }

  /** Brings a claim up to date. Returns when to look at it again, if that is necessary. */
  private Optional<Duration> reconcile(String key) {
    Optional<BoundClaim> bound = claims.get(key);
    bound.ifPresent(this::tell);
    return bound.flatMap(claim -> write(claim, false));
  }

  private Optional<Duration> reconcileWhenIdle(String key) {
    return queue.awaitIdle()
        ? claims.get(key).flatMap(claim -> write(claim, true))
        : Optional.empty();
  }

  private Optional<Duration> write(BoundClaim claim, boolean isIdle) {
    Plan plan = writer.plan(claim.claim(), claim.volume(), reports, Instant.now());
    if (!isIdle && plan.write().filter(ClaimWrite::isLowPriority).isPresent()) {
      plan.write().get().postpone();
      lowPriority.add(claim.key());
      return Optional.empty();
    }
    if (plan.write().isPresent()) {
      plan = send(claim.claim(), plan, plan.write().get());
    }
    String key = claim.key();
    log(key, plan);
    Reason reason = plan.reason();
    observe(() -> observer.planned(key, reason));
    return plan.lookAgain();
  }

  private void tell(BoundClaim claim) {
    VolumeHealthReport report = reports.get(claim.volumeHandle());
    if (report != null) {
      known
          .note(claim, report, Instant.now())
          .ifPresent(news -> observe(() -> observer.changed(claim.claim(), news)));
    }
  }

  private Plan send(Claim claim, Plan plan, ClaimWrite write) {
    Plan next = patches.send(plan, write);
    boolean isDropped = next.reason() == Reason.GATE_CLOSED && !settings.annotates();
    if (isDropped || next.reason() == Reason.STORED) {
      observe(() -> observer.written(claim, write, !isDropped));
    }
    return next;
  }

  /** A problem that all claims have is told once in a while. */
  private void log(String key, Plan plan) {
    Reason reason = plan.reason();
    boolean isTold = reason == Reason.GATE_CLOSED; // By the observer.
    plan.problem()
        .filter(problem -> !isTold)
        .filter(problem -> !reason.concernsAllClaims() || reminder.isDue(reason.toString()))
        .ifPresent(problem -> LOG.warn("claim {} is not written: {}", key, problem));
  }

  private static void observe(Runnable observation) {
    try {
      observation.run();
    } catch (RuntimeException e) {
      LOG.error("an observer failed", e);
    }
  }

  public BoundClaims claims() {
    return claims;
  }

  /** Whether a poll has been waiting for a report for longer than this. */
  public boolean isSilentFor(Duration time) {
    Long last = lastSign;
    return last != null && System.nanoTime() - last > time.toNanos();
  }

  /** Waits for the writes that have begun, and begins no more. */
  @Override
  public void close() {
    claims.close();
    queue.close();
    lowPriority.close();
  }
}
