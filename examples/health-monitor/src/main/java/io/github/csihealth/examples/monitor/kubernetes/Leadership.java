package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.google.common.hash.Hashing;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.google.common.util.concurrent.Uninterruptibles;
import io.fabric8.kubernetes.api.model.coordination.v1.Lease;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseBuilder;
import io.fabric8.kubernetes.api.model.coordination.v1.LeaseSpec;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderCallbacks;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderElectionConfig;
import io.fabric8.kubernetes.client.extended.leaderelection.LeaderElector;
import io.fabric8.kubernetes.client.extended.leaderelection.resourcelock.LeaderElectionRecord;
import io.fabric8.kubernetes.client.extended.leaderelection.resourcelock.Lock;
import io.github.csihealth.examples.monitor.telemetry.Errors;
import io.github.csihealth.examples.monitor.telemetry.Reminder;
import java.time.Duration;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leadership among the replicas of a driver's monitor: who holds the lease, leads.
 *
 * <p>It ends one renew deadline after the last successful renewal was sent, by the elapsed clock
 * and whatever the API server does. The lease itself lasts longer, so no other replica leads yet.
 */
public final class Leadership implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Leadership.class);
  private static final ThreadFactory THREADS =
      new ThreadFactoryBuilder().setNameFormat("leader-election-%d").setDaemon(true).build();

  /**
   * The times of an election.
   *
   * @param lease after which a lease that is not renewed is free again
   * @param renewDeadline after which a leader that cannot renew its lease gives up
   * @param retryPeriod between two attempts to get or renew the lease
   */
  public record Times(Duration lease, Duration renewDeadline, Duration retryPeriod) {}

  private final Duration renewDeadline;
  private final LeaseLock lock;
  private final Runnable lost;
  private final CountDownLatch won = new CountDownLatch(1);
  private final CompletableFuture<?> election;
  private volatile boolean isClosing;

  /**
   * Begins to compete for a lease.
   *
   * @param lost called when the leadership was won and lost again. Nothing may be written then
   */
  public Leadership(
      KubernetesClient client, String namespace, String leaseName, Times times, Runnable lost) {
    this.renewDeadline = times.renewDeadline();
    this.lost = lost;
    this.lock = new LeaseLock(namespace, leaseName);
    var config =
        new LeaderElectionConfig(
            lock,
            times.lease(),
            times.renewDeadline(),
            times.retryPeriod(),
            new LeaderCallbacks(
                won::countDown,
                this::end,
                leader -> LOG.info("lease {} is held by {}", leaseName, leader)),
            true,
            leaseName);
    // The builder of the elector refuses the default times of the upstream sidecar.
    election = new LeaderElector(client, config, Executors.newCachedThreadPool(THREADS)).start();
  }

  /**
   * The lease of a driver's monitors. It is that of the upstream sidecar, so that both exclude each
   * other, unless the driver's name has other characters than lower-case letters, digits and dots:
   * then the upstream name may be illegal, or that of another driver, too.
   */
  public static String leaseName(String driver) {
    String name =
        "external-health-monitor-leader-"
            + driver.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "-");
    return driver.matches("[a-z0-9.]*[a-z0-9]")
        ? name
        : name + "-" + Hashing.sha256().hashString(driver, UTF_8).toString().substring(0, 8);
  }

  /** Waits until this replica leads. */
  public void await() throws InterruptedException {
    won.await();
    THREADS.newThread(this::watchDeadline).start();
  }

  private void watchDeadline() {
    while (isHeld()) {
      Uninterruptibles.sleepUninterruptibly(left());
    }
    end();
  }

  private void end() {
    if (!isClosing) {
      lost.run();
    }
  }

  /** Whether this replica leads for certain. */
  public boolean isHeld() {
    return !left().isNegative();
  }

  private Duration left() {
    return renewDeadline.minusNanos(System.nanoTime() - lock.renewedAt);
  }

  /** Gives the lease up, so that another replica can lead at once. */
  @Override
  public void close() {
    isClosing = true;
    election.cancel(true);
  }

  /**
   * The lease, as fabric8's elector wants it. Unlike fabric8's own lock, it is replaced, not
   * patched, as the upstream sidecar has the right to do; and another's lease ends by the elapsed
   * clock since its last renewal was seen, so that a wrong clock takes it from nobody.
   */
  private final class LeaseLock implements Lock {

    private final String namespace;
    private final String name;
    private final String identity =
        requireNonNullElse(System.getenv("HOSTNAME"), "") + "_" + UUID.randomUUID();

    private final Reminder reminder = new Reminder(Duration.ofMinutes(10));
    private @Nullable Lease stored;
    private long seenAt;
    private volatile long renewedAt;

    LeaseLock(String namespace, String name) {
      this.namespace = namespace;
      this.name = name;
    }

    @Override
    public @Nullable LeaderElectionRecord get(KubernetesClient client) {
      Lease now = request(() -> client.leases().inNamespace(namespace).withName(name).get());
      if (now == null) {
        return null;
      }
      if (stored == null || !version(now).equals(version(stored))) {
        seenAt = System.nanoTime();
      }
      stored = now;
      LeaseSpec spec = requireNonNullElse(now.getSpec(), new LeaseSpec());
      ZonedDateTime renewed =
          ZonedDateTime.now(ZoneOffset.UTC).minusNanos(System.nanoTime() - seenAt);
      return new LeaderElectionRecord(
          spec.getHolderIdentity(),
          Duration.ofSeconds(requireNonNullElse(spec.getLeaseDurationSeconds(), 0)),
          requireNonNullElse(spec.getAcquireTime(), renewed),
          renewed,
          requireNonNullElse(spec.getLeaseTransitions(), 0));
    }

    private static String version(Lease lease) {
      return lease.getMetadata().getResourceVersion();
    }

    @Override
    public void create(KubernetesClient client, LeaderElectionRecord record) {
      var empty =
          new LeaseBuilder()
              .withNewMetadata()
              .withNamespace(namespace)
              .withName(name)
              .endMetadata()
              .build();
      store(record, empty, lease -> client.resource(lease).create());
    }

    @Override
    public void update(KubernetesClient client, LeaderElectionRecord record) {
      if (record.getHolderIdentity() == null && !isClosing) {
        throw new KubernetesClientException("a lost lease is not given up, but ends by itself");
      }
      store(record, requireNonNull(stored), lease -> client.resource(lease).update());
    }

    private void store(LeaderElectionRecord record, Lease before, UnaryOperator<Lease> request) {
      Lease lease =
          new LeaseBuilder(before)
              .editOrNewSpec()
              .withHolderIdentity(record.getHolderIdentity())
              .withLeaseDurationSeconds((int) record.getLeaseDuration().toSeconds())
              .withAcquireTime(record.getAcquireTime())
              .withRenewTime(record.getRenewTime())
              .withLeaseTransitions(record.getLeaderTransitions())
              .endSpec()
              .build();
      long sentAt = System.nanoTime();
      stored = request(() -> request.apply(lease));
      seenAt = sentAt;
      if (identity.equals(record.getHolderIdentity())) {
        renewedAt = sentAt;
      }
    }

    private <T extends @Nullable Object> T request(Supplier<T> request) {
      try {
        return request.get();
      } catch (RuntimeException e) {
        String problem = "lease " + describe() + ": " + Errors.describe(e);
        if (reminder.isDue(problem)) {
          LOG.warn("{}", problem);
        }
        // The elector ends for ever at an exception of another type.
        throw e instanceof KubernetesClientException known
            ? known
            : new KubernetesClientException(Errors.describe(e));
      }
    }

    @Override
    public String identity() {
      return identity;
    }

    @Override
    public String describe() {
      return namespace + "/" + name;
    }
  }
}
