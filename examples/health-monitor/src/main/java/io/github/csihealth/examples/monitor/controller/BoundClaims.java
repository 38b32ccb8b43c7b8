package io.github.csihealth.examples.monitor.controller;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Interner;
import com.google.common.collect.Interners;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.MultimapBuilder;
import com.google.common.collect.Multimaps;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.examples.monitor.kubernetes.Informer;
import io.github.csihealth.examples.monitor.kubernetes.SecretName;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The claims of a cluster that are bound to volumes of a driver, as two informers see them. A claim
 * is known by its key: namespace, slash, name.
 */
public final class BoundClaims implements AutoCloseable {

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

  private final String driver;
  private final boolean areAnnotated;
  private final Consumer<String> changed;
  private final Informer volumes;
  private final Informer claims;

  /** The driver's bound volumes, by the name of the PersistentVolume. */
  private final Map<String, KnownVolume> knownVolumes = new ConcurrentHashMap<>();

  /** The same by their handle. Few volumes share one, so the lists are short. */
  private final ListMultimap<String, KnownVolume> byHandle =
      Multimaps.synchronizedListMultimap(MultimapBuilder.hashKeys().arrayListValues(1).build());

  /** Most volumes name the same Secret. */
  private final Interner<Optional<SecretName>> secrets = Interners.newStrongInterner();

  /** The claims that name a volume, by key. */
  private final Map<String, Claim> knownClaims = new ConcurrentHashMap<>();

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
    this.driver = driver;
    this.areAnnotated = areAnnotated;
    this.changed = changed;
    volumes = Informer.ofVolumes(client, this::volumeSeen, id -> setVolume(id.name(), null));
    claims =
        Informer.ofClaims(
            client,
            selector,
            this::claimSeen,
            id -> knownClaims.remove(id.namespace() + "/" + id.name()));
  }

  /**
   * Returns when all claims and volumes were listed. From there on, they are watched.
   *
   * @throws ExecutionException if they cannot be listed
   */
  void start() throws ExecutionException, InterruptedException {
    volumes.start();
    claims.start();
  }

  private void volumeSeen(JsonNode json) {
    var volume = PersistentVolume.fromTree(json);
    JsonNode claim = json.path("spec").path("claimRef");
    String key = claim.path("namespace").asText() + "/" + claim.path("name").asText();
    setVolume(
        volume.name(),
        volume.isBound() && volume.driver().equals(driver) && claim.isObject()
            ? new KnownVolume(volume, key, secrets.intern(SecretName.ofVolume(json)))
            : null);
  }

  private void setVolume(String name, @Nullable KnownVolume now) {
    KnownVolume before = now == null ? knownVolumes.remove(name) : knownVolumes.put(name, now);
    if (before != null) {
      byHandle.remove(before.volume.volumeHandle(), before);
    }
    if (now != null) {
      byHandle.put(now.volume.volumeHandle(), now);
      changed.accept(now.claim);
    }
  }

  private void claimSeen(JsonNode json) {
    Claim claim = Claim.fromTree(json);
    String key = claim.namespace() + "/" + claim.name();
    if (claim.volumeName().isEmpty()) {
      knownClaims.remove(key);
    } else {
      knownClaims.put(key, known(claim));
      changed.accept(key);
    }
  }

  /** A claim as far as it matters here. Its annotations may be large. */
  private Claim known(Claim claim) {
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
  public boolean isWatched(Duration grace) {
    return volumes.isWatched(grace) && claims.isWatched(grace);
  }

  @Override
  public void close() {
    volumes.close();
    claims.close();
  }
}
