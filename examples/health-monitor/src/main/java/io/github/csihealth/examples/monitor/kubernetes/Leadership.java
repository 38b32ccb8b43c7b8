package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;
import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.hash.Hashing;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.examples.monitor.telemetry.Errors;
import io.github.csihealth.examples.monitor.telemetry.Reminder;
import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.UUID;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The leadership among the replicas of a driver's monitor: who holds the lease, leads.
 *
 * <p>It ends one renew deadline after the last successful renewal was sent, by the elapsed clock
 * and whatever the API server does. The lease itself lasts longer, so no other replica leads yet.
 *
 * <p>An instance serves one term. To compete again, create another.
 */
public final class Leadership implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Leadership.class);
  private static final ThreadFactory THREADS =
      new ThreadFactoryBuilder().setNameFormat("leader-election-%d").setDaemon(true).build();
  private static final DateTimeFormatter MICRO_TIME =
      DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss.SSSSSSX", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private static final String NAME_PREFIX = "external-health-monitor-leader-";

  /** How many attempts fit between a due renewal and the renew deadline, at least. */
  private static final int RENEW_ATTEMPTS = 5;

  private static final int RELEASE_ATTEMPTS = 3;

  /**
   * The times of an election.
   *
   * @param lease after which a lease that is not renewed is free again
   * @param renewDeadline after which a leader that cannot renew its lease gives up
   * @param retryPeriod between two attempts to get or renew the lease
   */
  public record Times(Duration lease, Duration renewDeadline, Duration retryPeriod) {}

  private final ApiClient api;
  private final String namespace;
  private final String name;
  private final Times times;
  private final Runnable lost;
  private final String identity =
      requireNonNullElse(System.getenv("HOSTNAME"), "") + "_" + UUID.randomUUID();
  private final Reminder reminder = new Reminder(Duration.ofMinutes(10));
  private final ExecutorService threads = Executors.newCachedThreadPool(THREADS);
  private final AtomicBoolean hasEnded = new AtomicBoolean();

  /** The renew deadline, by {@link System#nanoTime}. */
  private final AtomicLong deadline = new AtomicLong(System.nanoTime());

  /** Whether the Lease may name this replica, even if no response said so. */
  private volatile boolean mayBeHolder;

  // The Lease as a standby last saw it change.
  private JsonNode seen = MissingNode.getInstance();
  private long seenAt;

  /**
   * A candidate that sends nothing yet.
   *
   * @param lost called when the leadership was won and lost again. Nothing may be written then
   */
  public Leadership(
      KubernetesClient client, String namespace, String leaseName, Times times, Runnable lost) {
    this.api = ApiClient.withOwnConnections(client);
    this.namespace = namespace;
    this.name = leaseName;
    this.times = times;
    this.lost = lost;
  }

  /**
   * The lease of a driver's monitors. It is that of the upstream sidecar, so that both exclude each
   * other, unless the driver's name has other characters than lower-case letters, digits and dots:
   * then the upstream name may be illegal, or that of another driver, too.
   */
  public static String leaseName(String driver) {
    String name = NAME_PREFIX + driver.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "-");
    return driver.matches("[a-z0-9.]*[a-z0-9]")
        ? name
        : name + "-" + Hashing.sha256().hashString(driver, UTF_8).toString().substring(0, 8);
  }

  /**
   * The Lease of the upstream external-health-monitor sidecar. It keeps upper-case letters, so for
   * some drivers it is not a valid object name.
   */
  public static String upstreamLeaseName(String driver) {
    String name = NAME_PREFIX + driver.replaceAll("[^a-zA-Z0-9]", "-");
    return name.endsWith("-") ? name + "X" : name;
  }

  /**
   * Waits until this replica leads. From then on, the Lease is renewed in the background.
   *
   * @param isEligible checked before each attempt to acquire the Lease
   */
  public void await(BooleanSupplier isEligible) throws InterruptedException {
    while (!isEligible.getAsBoolean() || !tryAcquire()) {
      Thread.sleep(times.retryPeriod().toMillis());
    }
    LOG.info("Lease {} is held by {}", name, identity);
    threads.execute(this::keepRenewing);
  }

  private boolean tryAcquire() throws InterruptedException {
    try {
      ObjectNode lease = read();
      if (!isHeldByAnother(lease) || hasExpired(lease)) {
        hold(lease);
      }
    } catch (IOException | RuntimeException e) {
      warn(e);
    }
    return isHeld();
  }

  /** Counts from when the Lease was seen to change, so that clock skew takes it from nobody. */
  private boolean hasExpired(JsonNode lease) {
    if (!holder(lease).equals(holder(seen))) {
      LOG.info("Lease {} is held by {}", name, holder(lease));
    }
    if (!lease.equals(seen)) {
      seen = lease.deepCopy();
      seenAt = System.nanoTime();
    }
    return System.nanoTime() - seenAt
        > Duration.ofSeconds(lease.at("/spec/leaseDurationSeconds").asInt()).toNanos();
  }

  /**
   * Starts attempts while a renewal is due, without waiting for earlier ones: a hung request delays
   * nothing, and a slow one still counts.
   */
  private void keepRenewing() {
    long pause = Math.min(times.retryPeriod().toNanos(), renewWindow() / RENEW_ATTEMPTS);
    try {
      while (isHeld()) {
        long untilDue = nanosLeft() - renewWindow();
        if (untilDue <= 0) {
          threads.execute(this::renew);
        }
        NANOSECONDS.sleep(untilDue > 0 ? untilDue : Math.min(pause, nanosLeft()));
      }
    } catch (InterruptedException | RejectedExecutionException e) {
      // Closed.
    } finally {
      lose();
    }
  }

  private void renew() {
    long before = deadline.get();
    try {
      ObjectNode lease = read();
      if (isHeldByAnother(lease)) {
        lose();
      } else if (isHeld() && deadline.get() == before) {
        hold(lease);
      }
    } catch (IOException | RuntimeException e) {
      warn(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void hold(ObjectNode lease) throws IOException, InterruptedException {
    String now = MICRO_TIME.format(Instant.now());
    ObjectNode spec = lease.withObjectProperty("spec");
    if (!holder(lease).equals(identity)) {
      spec.put("holderIdentity", identity)
          .put("acquireTime", now)
          .put("leaseTransitions", exists(lease) ? spec.path("leaseTransitions").asInt() + 1 : 0);
    }
    spec.put("renewTime", now).put("leaseDurationSeconds", times.lease().toSeconds());
    mayBeHolder = true;
    long next = System.nanoTime() + times.renewDeadline().toNanos();
    if (write(lease)) {
      deadline.updateAndGet(last -> next - last > 0 ? next : last);
    }
  }

  private void lose() {
    if (!hasEnded.getAndSet(true)) {
      lost.run();
    }
  }

  /** Whether this replica leads for certain. */
  public boolean isHeld() {
    return !hasEnded.get() && nanosLeft() > 0;
  }

  private long nanosLeft() {
    return deadline.get() - System.nanoTime();
  }

  private long renewWindow() {
    return times.renewDeadline().minus(times.retryPeriod()).toNanos();
  }

  /**
   * Releases the Lease, so that another replica can lead at once. A lost Lease is left to expire.
   */
  @Override
  public void close() {
    boolean mustRelease = !hasEnded.getAndSet(true) && mayBeHolder;
    threads.shutdownNow();
    boolean isInterrupted = Thread.interrupted();
    try {
      // A renewal that is still in flight causes a conflict.
      for (int i = 0; mustRelease && i < RELEASE_ATTEMPTS; i++) {
        mustRelease = !tryRelease();
      }
    } catch (IOException | RuntimeException e) {
      warn(e);
    } catch (InterruptedException e) {
      isInterrupted = true;
    }
    if (isInterrupted) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean tryRelease() throws IOException, InterruptedException {
    ObjectNode lease = read();
    if (!holder(lease).equals(identity)) {
      return true;
    }
    lease.withObjectProperty("spec").put("leaseDurationSeconds", 1).remove("holderIdentity");
    return write(lease);
  }

  private boolean isHeldByAnother(JsonNode lease) {
    return !holder(lease).isEmpty() && !holder(lease).equals(identity);
  }

  private static String holder(JsonNode lease) {
    return lease.at("/spec/holderIdentity").asText("");
  }

  private static boolean exists(JsonNode lease) {
    return lease.path("metadata").has("resourceVersion");
  }

  /** The stored Lease, or a new one if there is none. */
  private ObjectNode read() throws IOException, InterruptedException {
    ApiAnswer response = send("GET", "/" + name, "", 404);
    if (response.status() != 404) {
      return ApiClient.JSON.readValue(response.body(), ObjectNode.class);
    }
    ObjectNode lease =
        ApiClient.JSON
            .createObjectNode()
            .put("apiVersion", "coordination.k8s.io/v1")
            .put("kind", "Lease");
    lease.putObject("metadata").put("namespace", namespace).put("name", name);
    return lease;
  }

  /** Returns false on a conflict. The RBAC of the upstream sidecar allows no patch. */
  private boolean write(JsonNode lease) throws IOException, InterruptedException {
    ApiAnswer response =
        exists(lease)
            ? send("PUT", "/" + name, lease.toString(), 409)
            : send("POST", "", lease.toString(), 409);
    return response.status() != 409;
  }

  private ApiAnswer send(String method, String suffix, String body, int expectedError)
      throws IOException, InterruptedException {
    String path = "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases" + suffix;
    return api.sendOrThrow(method, path, body, expectedError);
  }

  private void warn(Exception error) {
    String problem = "Lease " + namespace + "/" + name + ": " + Errors.describe(error);
    if (reminder.isDue(problem)) {
      LOG.warn("{}", problem);
    }
  }
}
