package io.github.csihealth.examples.monitor.controller;

import com.google.common.base.Strings;
import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.Multimaps;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Informable;
import io.fabric8.kubernetes.client.informers.SharedIndexInformer;
import io.fabric8.kubernetes.client.informers.cache.Cache;
import io.github.csihealth.examples.monitor.kubernetes.Cluster;
import io.github.csihealth.examples.monitor.kubernetes.SecretName;
import io.github.csihealth.examples.monitor.kubernetes.Versions;
import io.github.csihealth.examples.monitor.telemetry.Errors;
import io.github.csihealth.examples.monitor.telemetry.Reminder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeMode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The claims of a cluster that are bound to volumes of a driver, as two informers see them. A claim
 * is known by its key: namespace, slash, name.
 */
public final class BoundClaims implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(BoundClaims.class);
  private static final long PAGE_SIZE = 500;

  /** A claim and the volume that it names. */
  record BoundClaim(String key, Claim claim, PersistentVolume volume) {

    /** The health that the claim stores, in whatever place of ours. */
    VolumeHealthStatus stored() {
      VolumeHealthStatus inStatus = claim.healthIn(HealthPlace.STATUS);
      return inStatus.equals(VolumeHealthStatus.ABSENT)
          ? claim.healthIn(HealthPlace.ANNOTATION)
          : inStatus;
    }

    /** The driver's handle of the volume. */
    String volumeHandle() {
      return volume.volumeHandle();
    }
  }

  /** A bound volume, the key of its claim, and its Secret if any. */
  private record KnownVolume(PersistentVolume volume, String claim, Optional<SecretName> secret) {}

  private final Reminder reminder = new Reminder(Duration.ofMinutes(10));
  private final KubernetesClient client;
  private final String driver;
  private final boolean areAnnotated;
  private final Consumer<String> changed;
  private final SharedIndexInformer<io.fabric8.kubernetes.api.model.PersistentVolume> volumes;
  private final SharedIndexInformer<PersistentVolumeClaim> claims;

  /** The driver's bound volumes, by the name of the PersistentVolume. */
  private final Map<String, KnownVolume> knownVolumes = new ConcurrentHashMap<>();

  /** The same by their handle. Few volumes share one, so the lists are short. */
  private final ListMultimap<String, KnownVolume> byHandle =
      Multimaps.synchronizedListMultimap(MultimapBuilder.hashKeys().arrayListValues(1).build());

  /** Most volumes name the same Secret. */
  private final Interner<Optional<SecretName>> secrets = Interners.newStrongInterner();

  /** The claims that name a volume, by key. */
  private final Map<String, Claim> knownClaims = new ConcurrentHashMap<>();

  /** When {@link #isWatched} first found no watch, by the elapsed clock; null if there is one. */
  private @Nullable Long unwatchedSince;

  /**
   * No claims yet.
   *
   * @param selector a label selector for claims; empty for all
   * @param areAnnotated whether claims may store their health in annotations
   * @param changed takes the key of a claim when the claim or its volume has changed
   */
  BoundClaims(
      KubernetesClient client,
      String driver,
      String selector,
      boolean areAnnotated,
      Consumer<String> changed) {
    this.client = client;
    this.driver = driver;
    this.areAnnotated = areAnnotated;
    this.changed = changed;
    volumes =
        informer(
            "PersistentVolumes",
            client.persistentVolumes(),
            io.fabric8.kubernetes.api.model.PersistentVolume::new,
            this::volumeSeen);
    claims =
        informer(
            "PersistentVolumeClaims",
            client.persistentVolumeClaims().inAnyNamespace().withLabelSelector(selector),
            PersistentVolumeClaim::new,
            this::claimSeen);
  }

  private <T extends HasMetadata> SharedIndexInformer<T> informer(
      String name, Informable<T> objects, Supplier<T> constructor, BiConsumer<T, Boolean> seen) {
    return objects
        .withLimit(PAGE_SIZE)
        .runnableInformer(0)
        .itemStore(new Versions<>(constructor, seen))
        .exceptionHandler(
            (isStarted, error) -> {
              boolean isTriedAgain = isStarted || Cluster.mayPass(error);
              String problem = name + " cannot be watched: " + Errors.describe(error);
              if (isTriedAgain && reminder.isDue(problem)) {
                LOG.warn("{}", problem);
              }
              return isTriedAgain;
            });
  }

  /**
   * Returns when all claims and volumes were listed. From there on, they are watched.
   *
   * @throws ExecutionException if they cannot be listed
   */
  void start() throws ExecutionException, InterruptedException {
    volumes.start().toCompletableFuture().get();
    claims.start().toCompletableFuture().get();
  }

  private void volumeSeen(io.fabric8.kubernetes.api.model.PersistentVolume volume, boolean exists) {
    String name = volume.getMetadata().getName();
    KnownVolume now = exists && isBound(volume) ? known(volume) : null;
    KnownVolume before = now == null ? knownVolumes.remove(name) : knownVolumes.put(name, now);
    if (before != null) {
      byHandle.remove(before.volume.volumeHandle(), before);
    }
    if (now != null) {
      byHandle.put(now.volume.volumeHandle(), now);
      changed.accept(now.claim);
    }
  }

  private boolean isBound(io.fabric8.kubernetes.api.model.PersistentVolume volume) {
    var csi = volume.getSpec().getCsi();
    return csi != null
        && volume.getSpec().getClaimRef() != null
        && driver.equals(csi.getDriver())
        && "Bound".equals(volume.getStatus().getPhase())
        && volume.getMetadata().getDeletionTimestamp() == null;
  }

  private KnownVolume known(io.fabric8.kubernetes.api.model.PersistentVolume volume) {
    var claim = volume.getSpec().getClaimRef();
    return new KnownVolume(
        new PersistentVolume(
            volume.getMetadata().getName(),
            driver,
            volume.getSpec().getCsi().getVolumeHandle(),
            Strings.nullToEmpty(claim.getUid()),
            true,
            Set.of(),
            VolumeMode.FILESYSTEM),
        Cache.namespaceKeyFunc(claim.getNamespace(), claim.getName()),
        secrets.intern(SecretName.ofVolume(volume)));
  }

  private void claimSeen(PersistentVolumeClaim claim, boolean exists) {
    String key = Cache.metaNamespaceKeyFunc(claim);
    if (!exists || Strings.isNullOrEmpty(claim.getSpec().getVolumeName())) {
      knownClaims.remove(key);
    } else {
      knownClaims.put(key, known(claim));
      changed.accept(key);
    }
  }

  /** A claim as far as it matters here. Its annotations may be large. */
  private Claim known(PersistentVolumeClaim object) {
    Claim claim = Claim.parse(client.getKubernetesSerialization().asJson(object));
    return areAnnotated
        ? claim
        : new Claim(
            claim.namespace(),
            claim.name(),
            claim.uid(),
            claim.resourceVersion(),
            claim.volumeName(),
            claim.isBound(),
            claim.health(),
            List.of(),
            claim.healthByPlace(),
            Map.of(),
            Map.of());
  }

  /** All claims that are bound now. */
  List<BoundClaim> all() {
    return knownClaims.keySet().stream().flatMap(key -> get(key).stream()).toList();
  }

  Optional<BoundClaim> get(String key) {
    Claim claim = knownClaims.get(key);
    KnownVolume volume = claim == null ? null : knownVolumes.get(claim.volumeName());
    return claim == null || volume == null
        ? Optional.empty()
        : Optional.of(new BoundClaim(key, claim, volume.volume));
  }

  /** The claims that are bound to a volume now. */
  List<BoundClaim> ofVolume(String handle) {
    return volumes(handle).flatMap(volume -> get(volume.claim).stream()).toList();
  }

  /** The Secret that a volume names. */
  Optional<SecretName> secretOfVolume(String handle) {
    return volumes(handle).flatMap(volume -> volume.secret.stream()).findFirst();
  }

  private Stream<KnownVolume> volumes(String handle) {
    synchronized (byHandle) {
      return List.copyOf(byHandle.get(handle)).stream();
    }
  }

  /**
   * Whether changes in the cluster are seen. If not, the informers are working on it.
   *
   * @param grace how long it may take to open a watch again, which happens every minute
   */
  public synchronized boolean isWatched(Duration grace) {
    long now = System.nanoTime();
    if (volumes.isWatching() && claims.isWatching()) {
      unwatchedSince = null;
      return true;
    }
    if (unwatchedSince == null) {
      unwatchedSince = now;
    }
    return now - unwatchedSince <= grace.toNanos();
  }

  @Override
  public void close() {
    volumes.stop();
    claims.stop();
  }
}
