package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.internal.objects.StoredHealth;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import io.github.csihealth.reconcile.internal.write.ObjectCopies;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether the cached copy of one PVC can be trusted, by comparing it with the responses to
 * patches. The cached copy is the last one that was observed. It can be wrong in two ways:
 *
 * <ul>
 *   <li>It <b>lags</b>: it has an older resourceVersion than the last response. That is normal for
 *       up to {@link #MAX_LAG}.
 *   <li>It <b>lacks health</b>: a Kubernetes client with older API types has dropped {@code
 *       status.healthStatus} while it parsed the PVC.
 * </ul>
 */
final class CacheCheck {
  /**
   * How long the cached PVC may be older than the last response. A longer lag means that the cache
   * is stale, or that the cluster was restored from a backup.
   */
  static final Duration MAX_LAG = Duration.ofMinutes(1);

  /** How long after the PVC was last observed it counts as abandoned. */
  private static final Duration MAX_UNOBSERVED = Duration.ofDays(1);

  /** The cached and the newest copy. The PVC's writer updates them; this class only reads them. */
  private final ObjectCopies<Claim> copies;

  private final Timeline time;

  /** Whether the cached PVC has no health, although its managedFields say that some was written. */
  private boolean mayLackHealth;

  private Instant observedAt = Instant.MIN;

  /** The resourceVersion in the last response; null before the first. */
  private @Nullable String respondedVersion;

  CacheCheck(ObjectCopies<Claim> copies, Timeline time) {
    this.copies = copies;
    this.time = time;
  }

  /**
   * Whether the response has a health status that the cached PVC lacks. The caller ensures that
   * both have the same resourceVersion. An empty resourceVersion does not prove that they are the
   * same version, so the result is then false.
   */
  static boolean lacksHealthOf(Claim cached, Claim response) {
    return !cached.resourceVersion().isEmpty()
        && StoredHealth.isInStatus(response)
        && !StoredHealth.isInStatus(cached);
  }

  void recordObserved(boolean mayLackHealth) {
    this.mayLackHealth = mayLackHealth;
    observedAt = time.now();
  }

  void recordResponse(Claim response) {
    respondedVersion = response.resourceVersion();
  }

  /**
   * Whether the PVC must be read before a patch is planned. That is the case if the cache has
   * lagged for too long, or if the cached PVC may lack health and no response has shown this
   * version yet.
   */
  boolean mustRead() {
    if (isLagging()) {
      return lagLeft().isZero();
    }
    String version = copies.observed().resourceVersion();
    boolean isKnownFromResponse = !version.isEmpty() && version.equals(respondedVersion);
    return mayLackHealth && !isKnownFromResponse;
  }

  /**
   * Whether the cached PVC is older than the last response. The newest copy is never behind the
   * cached one, so it is enough to test that their versions differ.
   */
  private boolean isLagging() {
    return !copies.observed().resourceVersion().equals(copies.newest().resourceVersion());
  }

  /** How much longer the cache may lag behind the last response. */
  Duration lagLeft() {
    return copies.cacheLagLeft();
  }

  /** Whether a response has shown that the Kubernetes client drops the health status. */
  boolean isHealthDroppedByClient() {
    return !isLagging() && lacksHealthOf(copies.observed(), copies.newest());
  }

  /** Whether the PVC may have a health status that is known only from a response. */
  boolean dependsOnResponse() {
    boolean hasStatusFromResponse =
        StoredHealth.isInStatus(copies.newest()) && !copies.newest().equals(copies.observed());
    return mayLackHealth || hasStatusFromResponse;
  }

  /** Whether the PVC has not been observed for so long that it was probably deleted. */
  boolean isAbandoned() {
    return time.hasReached(observedAt.plus(MAX_UNOBSERVED));
  }
}
