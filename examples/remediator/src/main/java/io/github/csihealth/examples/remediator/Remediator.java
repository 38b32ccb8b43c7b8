package io.github.csihealth.examples.remediator;

import com.google.common.base.Throwables;
import com.google.common.collect.Comparators;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.ObjectReference;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.HealthWatcher;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.inbound.SimpleInboundEventSource;
import java.time.Duration;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a claim a new, empty volume if it stays inaccessible and consents by an annotation:
 *
 * <ol>
 *   <li>The old volume notes the claim. From now on it is kept, with its data.
 *   <li>The claim is deleted. Kubernetes keeps it until its pods are gone, and starts no new ones.
 *   <li>Its pods are evicted, one after the other.
 *   <li>The claim is created again, and gets a new volume. Kubernetes does this for the claim of a
 *       generic ephemeral volume, when it starts the next pod.
 *   <li>Other PVCs of the namespace wait until a pod is Ready on the new volume.
 * </ol>
 *
 * <p>Each call takes one step, and finds out which by reading the cluster. So after a crash, the
 * next process goes on where this one ended.
 */
@ControllerConfiguration(generationAwareEventProcessing = false) // Health is in the status.
final class Remediator implements Reconciler<PersistentVolume> {

  /** On a claim: replace its volume after this time without access, such as {@code 5m}. */
  static final String REPLACE_AFTER = "csihealth.github.io/replace-after";

  /**
   * On a claim: replace its volume for this status too, such as {@code Degraded}. Without it, only
   * {@code Inaccessible} counts.
   */
  static final String REPLACE_ON = "csihealth.github.io/replace-on";

  /** On a volume that is being replaced: the claim to create again. */
  static final String CLAIM = "csihealth.github.io/claim";

  /** On such a volume: since when. */
  static final String SINCE = "csihealth.github.io/replaced-since";

  /** On a replaced PV, until a pod is Ready on its successor. */
  static final String AWAITING_READY = "csihealth.github.io/awaiting-ready";

  private static final Duration WHILE_TERMINATING = Duration.ofSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(Remediator.class);

  private final KubernetesClient client;
  private final Events events;
  private final boolean isDryRun;
  private final Duration pause;
  private final HealthWatcher health;
  private final Preflight preflight;
  private final Replacements replacements;

  /**
   * A reconciler for one thread.
   *
   * @param pause between two looks at a volume
   */
  Remediator(KubernetesClient client, HealthWatcher health, Flags flags, Duration pause) {
    this.client = client;
    this.health = health;
    this.pause = pause;
    isDryRun = flags.isDryRun();
    events = new Events(client);
    replacements = new Replacements(client);
    preflight = new Preflight(client, health, events, flags.heartbeats().isRequired());
  }

  /** Starts a dry run, or the real thing with the argument {@code --act}. */
  public static void main(String[] args) throws ApiException, InterruptedException {
    Flags flags = Flags.parseOrExit(args);
    LOG.info(
        flags.isDryRun()
            ? "dry run: emitting Events only; --act replaces volumes"
            : "replacing failed volumes");
    var operator = new Operator(options -> options.withConcurrentReconciliationThreads(1));
    KubernetesClient client = operator.getKubernetesClient();
    operator.register(
        new Remediator(client, flags.startWatcher(client), flags, Duration.ofMinutes(1)));
    operator.start();
  }

  @Override
  public List<EventSource<?, PersistentVolume>> prepareEventSources(
      EventSourceContext<PersistentVolume> context) {
    var claims = new SimpleInboundEventSource<PersistentVolume>();
    health.onClaimChange(claim -> claims.propagateEvent(new ResourceID(claim.volumeName())));
    return List.of(claims);
  }

  @Override
  public UpdateControl<PersistentVolume> reconcile(
      PersistentVolume volume, Context<PersistentVolume> context) {
    Duration delay = pause;
    try {
      delay = needsALook(volume) ? takeStep(volume) : pause;
    } catch (KubernetesClientException e) {
      LOG.warn("volume {} has to wait: {}", name(volume), Throwables.getRootCause(e).toString());
    }
    return UpdateControl.<PersistentVolume>noUpdate()
        .rescheduleAfter(Comparators.min(delay, pause));
  }

  private boolean needsALook(PersistentVolume volume) {
    ObjectReference bound = volume.getSpec().getClaimRef();
    return Replacements.isInProgress(volume)
        || Replacements.isAwaitingReady(volume)
        || (bound != null
            && health
                .claim(bound.getNamespace(), bound.getName())
                .filter(
                    claim ->
                        claim.volumeName().equals(name(volume)) && Preflight.deservesALook(claim))
                .isPresent());
  }

  private static String name(HasMetadata object) {
    return object.getMetadata().getName();
  }

  /** Takes the next step if its checks pass, and returns when to reconcile again. */
  private Duration takeStep(PersistentVolume cached) {
    // The caches may be behind. What is destroyed depends on what the API server says now.
    PersistentVolume volume = client.resource(cached).get();
    ObjectReference bound = volume == null ? null : volume.getSpec().getClaimRef();
    if (bound == null) {
      return pause;
    }
    PersistentVolumeClaim claim =
        client
            .persistentVolumeClaims()
            .inNamespace(bound.getNamespace())
            .withName(bound.getName())
            .get();
    boolean isBound = claim != null && claim.getMetadata().getUid().equals(bound.getUid());
    if (Replacements.isAwaitingReady(volume)) {
      if (!isDryRun && (claim == null || new ClaimPods(client, claim).hasReadyPod(name(claim)))) {
        replacements.end(volume);
      }
      return pause;
    }
    if (!Replacements.isInProgress(volume)) {
      return isBound && !claim.isMarkedForDeletion() ? begin(volume, claim) : pause;
    }
    if (claim == null) {
      var anew = client.resource(volume.getMetadata().getAnnotations().get(CLAIM));
      if (isOfPod(anew.item())) {
        return step(
            "VolumeReplaced",
            "The next pod gets a new volume. The old data is on volume " + name(volume),
            anew.item(),
            volume,
            () -> replacements.end(volume));
      }
      return step("CreatingClaim", "The PVC is created again", anew.item(), volume, anew::create);
    }
    if (!isBound) {
      return step(
          "VolumeReplaced",
          "The PVC gets a new volume. The old data is on volume " + name(volume),
          claim,
          claim,
          () -> replacements.awaitReady(volume));
    }
    if (claim.isMarkedForDeletion()) {
      evictPods(claim);
      return WHILE_TERMINATING;
    }
    return delete(volume, claim);
  }

  private Duration begin(PersistentVolume volume, PersistentVolumeClaim claim) {
    Decision decision = preflight.check(claim);
    if (!decision.isSafe()) {
      return decision.checkAgain().orElse(pause);
    }
    Claim read = Claim.parse(client.getKubernetesSerialization().asJson(claim));
    String fault =
        read.health().conditions().isEmpty()
            ? "unhealthy on the nodes " + read.nodeHealth().keySet()
            : "%s, stored as %s".formatted(read.health().conditions(), read.place());
    return step(
        "ReplacingVolume",
        "Volume %s does not recover: %s. It is replaced, and kept with its data"
            .formatted(name(volume), fault),
        claim,
        volume,
        () -> replacements.begin(volume, claim));
  }

  private Duration delete(PersistentVolume volume, PersistentVolumeClaim claim) {
    Decision decision = preflight.check(claim);
    if (Preflight.isMomentary(decision)) {
      return decision.checkAgain().orElse(pause);
    }
    if (!decision.isSafe()) {
      return step(
          "KeepingVolume",
          "The volume is not replaced after all. Its reclaim policy is Retain now",
          claim,
          volume,
          () -> replacements.end(volume));
    }
    if (!"Retain".equals(volume.getSpec().getPersistentVolumeReclaimPolicy())) {
      events.publish(
          claim,
          volume,
          "NotReplacingVolume",
          "The reclaim policy of PV %s was changed back. Set it to Retain to proceed"
              .formatted(name(volume)));
      return pause;
    }
    return step(
        "DeletingClaim",
        "The PVC is deleted, to be created again",
        claim,
        claim,
        () -> client.resource(claim).lockResourceVersion(decision.claimVersion()).delete());
  }

  /** Publishes an Event and does what it says; in a dry run, only an Event. */
  private Duration step(
      String reason, String message, HasMetadata claim, HasMetadata subject, Runnable action) {
    if (isDryRun) {
      events.publish(claim, subject, "DryRun", "Not done in a dry run: " + message);
      return pause;
    }
    events.publish(claim, subject, reason, message);
    action.run();
    return Duration.ZERO;
  }

  /** Evicts the pods that keep the PVC from being deleted. */
  private void evictPods(PersistentVolumeClaim claim) {
    var pods = new ClaimPods(client, claim);
    for (Pod pod : pods.podsToEvict()) {
      step(
          "DeletingPod",
          "Pod %s uses the PVC, and is evicted".formatted(name(pod)),
          claim,
          pod,
          () -> {
            if (!pods.evict(pod)) {
              events.publish(
                  claim,
                  pod,
                  "EvictionBlocked",
                  "The eviction of pod %s was rejected, and is retried".formatted(name(pod)));
            }
          });
    }
  }

  /** Whether the claim is that of an ephemeral volume, which comes and goes with its pod. */
  private static boolean isOfPod(HasMetadata claim) {
    return claim.getMetadata().getOwnerReferences().stream()
        .anyMatch(owner -> owner.getKind().equals("Pod"));
  }
}
