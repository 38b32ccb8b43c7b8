package io.github.csihealth.examples.remediator;

import com.google.common.collect.Comparators;
import io.fabric8.kubernetes.api.model.ObjectReference;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.operator.VolumeReplacer;
import io.github.csihealth.runtime.ApiException;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.ControllerConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.event.source.inbound.SimpleInboundEventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives a PVC a new, empty volume if it stays inaccessible and has opted in by an annotation. The
 * {@link VolumeReplacer} takes the steps, and keeps the old volume.
 */
@ControllerConfiguration(
    // Reconcile when the status changes too, because the health is stored there.
    generationAwareEventProcessing = false,
    // Reconcile a deleted PV too, so that the loss of an old PV is reported.
    triggerReconcilerOnAllEvents = true)
@GradualRetry(maxAttempts = -1, maxInterval = 30_000) // Retry forever. The default is five retries.
final class Remediator implements Reconciler<PersistentVolume> {

  /**
   * PVC annotation: replace the volume once it is inaccessible for this long, such as {@code 5m}.
   */
  static final String REPLACE_AFTER = "csihealth.github.io/replace-after";

  /**
   * PVC annotation: also replace the volume for this status, such as {@code Degraded}. By default,
   * only {@code Inaccessible} counts.
   */
  static final String REPLACE_ON = "csihealth.github.io/replace-on";

  /** PVC annotation: if {@code true}, also replace the volume if there is no other replica. */
  static final String REPLACE_ONLY_COPY = "csihealth.github.io/replace-only-copy";

  /** PV annotation that {@link VolumeReplacer} writes during a replacement: the old PVC as JSON. */
  static final String CLAIM = "csihealth.github.io/claim";

  /**
   * PV annotation that {@link VolumeReplacer} writes instead of {@link #CLAIM} once the new PVC
   * exists. It stays until a pod is Ready on the new volume.
   */
  private static final String AWAITING_READY = "csihealth.github.io/awaiting-ready";

  private static final Logger LOG = LoggerFactory.getLogger(Remediator.class);

  private final HealthWatcher health;

  /** Decides whether a PVC's volume may be replaced. */
  private final Function<Claim, Decision> preflight;

  private final Events events;
  private final VolumeReplacer replacer;
  private final Duration resync;

  /** Whether each step is only announced in an Event, and never taken. */
  private final boolean isDryRun;

  /**
   * Creates a reconciler that acts on the decisions of a {@link Preflight}.
   *
   * @param events publishes the Events. If it is set to a dry run, the reconciler takes no steps
   * @param resync the longest interval between two reconciliations of a volume
   */
  Remediator(
      HealthWatcher health, Function<Claim, Decision> preflight, Events events, Duration resync) {
    this.health = health;
    this.preflight = preflight;
    this.events = events;
    this.resync = resync;
    isDryRun = events.isDryRun();
    replacer = VolumeReplacer.on(health).recreatingClaims().oneAtATime();
  }

  static Remediator of(
      KubernetesClient client, HealthWatcher health, Flags flags, Duration resync) {
    var events = new Events(client, flags.isDryRun());
    // A dry run that names no monitor shows what would happen if one confirmed each failure.
    boolean requiresHeartbeat = !flags.heartbeats().trustsNothing();
    var preflight = new Preflight(health, events, requiresHeartbeat);
    return new Remediator(health, preflight::check, events, resync);
  }

  /** Starts the operator. It does a dry run unless you pass {@code --act}. */
  public static void main(String[] args) throws ApiException, InterruptedException {
    Flags flags = Flags.parseOrExit(args);
    LOG.info(
        flags.isDryRun()
            ? "dry run: emitting Events only; --act replaces volumes"
            : "replacing failed volumes");
    // Disable HTTP/2, because with it the JDK's client would keep using a dead connection.
    var config = new ConfigBuilder().withHttp2Disable(true).build();
    var client = new KubernetesClientBuilder().withConfig(config).build();
    // Reconcile one PV at a time.
    var operator =
        new Operator(
            options -> options.withKubernetesClient(client).withConcurrentReconciliationThreads(1));
    HealthWatcher health = flags.watcher(client).start();
    operator.register(Remediator.of(client, health, flags, /* resync= */ Duration.ofMinutes(1)));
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
    Duration delay = reconcile(volume);
    UpdateControl<PersistentVolume> control = UpdateControl.noUpdate();
    return context.isPrimaryResourceDeleted() ? control : control.rescheduleAfter(delay);
  }

  /** Takes the next step for this PV, and returns the delay until the next reconciliation. */
  Duration reconcile(PersistentVolume volume) {
    try {
      if (isResponsibleFor(volume)) {
        ReplacementStep step = takeStep(volume);
        return Comparators.min(step.checkAgain().orElse(resync), resync);
      }
    } catch (KubernetesClientException e) {
      LOG.warn(
          "cannot reconcile volume {}, will retry: {}",
          volume.getMetadata().getName(),
          rootCause(e).toString());
    }
    return resync;
  }

  /**
   * Whether this operator is responsible for the PV, because its PVC has opted in with {@link
   * #REPLACE_AFTER}. The {@link #CLAIM} annotation alone is not enough, because other operators
   * that use a {@link VolumeReplacer} write it too.
   */
  private boolean isResponsibleFor(PersistentVolume volume) {
    ObjectReference claimRef = volume.getSpec().getClaimRef();
    Map<String, String> annotations = volume.getMetadata().getAnnotations();
    if (claimRef == null) {
      return false;
    }
    if (annotations.containsKey(CLAIM)) { // A replacement is running, so the PVC may be gone.
      return hadOptedIn(annotations.get(CLAIM));
    }
    if (annotations.containsKey(AWAITING_READY)) {
      // The opt-in can no longer be checked, so accept the PV even if another operator replaced it.
      // Only the wait for a Ready pod remains, and a further replacement needs its own opt-in.
      return true;
    }
    if (claimRef.getNamespace() == null || claimRef.getName() == null) {
      return false; // The API server accepts a claimRef without these fields.
    }
    return health
        .claim(claimRef.getNamespace(), claimRef.getName())
        .filter(claim -> claim.uid().equals(claimRef.getUid()))
        .filter(claim -> claim.annotations().containsKey(REPLACE_AFTER))
        .isPresent();
  }

  /** Whether the PVC in a {@link #CLAIM} annotation had opted in; false if the JSON is invalid. */
  private static boolean hadOptedIn(String claimJson) {
    try {
      return Claim.parse(claimJson).annotations().containsKey(REPLACE_AFTER);
    } catch (IllegalArgumentException e) {
      return false;
    }
  }

  /**
   * Takes the next step for the PV's PVC, unless that step concerns another PV. The replacer works
   * by PVC name, and earlier replacements can have left several PVs with that name in their
   * claimRef. Each of those PVs is reconciled separately, according to its own opt-in.
   */
  private ReplacementStep takeStep(PersistentVolume volume) {
    String namespace = volume.getSpec().getClaimRef().getNamespace();
    String name = volume.getSpec().getClaimRef().getName();
    // The replacer calls this before each step, and skips the step if it returns false.
    Predicate<ReplacementStep> announceAndPermit =
        next -> {
          if (concernsAnotherVolume(next, volume)) {
            return false;
          }
          events.announce(namespace, name, next);
          return !isDryRun;
        };
    var noClaim = new Decision(Decision.Reason.NO_CLAIM, "The PVC is gone", Optional.empty());
    ReplacementStep step =
        replacer
            .beforeEachStep(announceAndPermit)
            .reconcile(
                namespace,
                name,
                () -> health.claim(namespace, name).map(preflight).orElse(noClaim));
    if (!concernsAnotherVolume(step, volume)) {
      events.explain(namespace, name, step); // If no step was taken, this reports why.
    }
    return step;
  }

  private static boolean concernsAnotherVolume(ReplacementStep step, PersistentVolume volume) {
    boolean namesVolume = !step.volumeName().isEmpty();
    return namesVolume && !step.volumeName().equals(volume.getMetadata().getName());
  }

  /** Returns the innermost cause. Unlike Guava's method, it accepts causes that form a loop. */
  static Throwable rootCause(Throwable error) {
    var seen = new HashSet<Throwable>();
    Throwable root = error;
    while (root.getCause() != null && seen.add(root)) {
      root = root.getCause();
    }
    return root;
  }
}
