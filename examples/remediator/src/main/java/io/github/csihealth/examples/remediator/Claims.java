package io.github.csihealth.examples.remediator;

import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.ActionGuard;
import io.github.csihealth.reconcile.Decision;
import io.javaoperatorsdk.operator.api.config.informer.InformerEventSourceConfiguration;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.informer.InformerEventSource;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;

/** Watches the PVCs of the cluster, and feeds them and their PVs to the guard. */
final class Claims extends InformerEventSource<PersistentVolumeClaim, PersistentVolume> {

  private final KubernetesSerialization json;
  private final EventSourceContext<PersistentVolume> context;
  private final ActionGuard guard;
  private volatile boolean isListing = true;

  Claims(EventSourceContext<PersistentVolume> context, ActionGuard guard) {
    super(
        InformerEventSourceConfiguration.from(PersistentVolumeClaim.class, PersistentVolume.class)
            .withSecondaryToPrimaryMapper(Claims::volumeOf)
            .build(),
        context);
    this.context = context;
    this.guard = guard;
    json = context.getClient().getKubernetesSerialization();
  }

  private static Set<ResourceID> volumeOf(PersistentVolumeClaim claim) {
    String name = claim.getSpec().getVolumeName();
    return name == null ? Set.of() : Set.of(new ResourceID(name));
  }

  @Override
  public void onBeforeList(String lastResourceVersion) {
    isListing = true;
  }

  @Override
  public void onList(String resourceVersion, boolean remainedEmpty) {
    isListing = false;
  }

  /** Whether the guard has seen only part of a list. */
  boolean isListing() {
    return isListing;
  }

  void observe(PersistentVolume volume) {
    guard.observe(io.github.csihealth.model.PersistentVolume.parse(json.asJson(volume)));
  }

  private void observe(PersistentVolumeClaim claim) {
    if (claim.isMarkedForDeletion()) {
      guard.forget(read(claim), Instant.now());
      return;
    }
    volumeOf(claim).forEach(id -> context.getPrimaryCache().get(id).ifPresent(this::observe));
    if (isListing) {
      guard.observeListed(read(claim), Instant.now());
    } else {
      guard.observe(read(claim), Instant.now());
    }
  }

  @Override
  public void onAdd(PersistentVolumeClaim claim) {
    observe(claim);
    super.onAdd(claim);
  }

  @Override
  public void onUpdate(PersistentVolumeClaim before, PersistentVolumeClaim claim) {
    if (!before.getMetadata().getUid().equals(claim.getMetadata().getUid())) {
      guard.forget(read(before), Instant.now()); // Recreated while the watch was down.
    }
    observe(claim);
    super.onUpdate(before, claim);
  }

  @Override
  public synchronized void onDelete(PersistentVolumeClaim claim, boolean isFinalStateUnknown) {
    guard.forget(read(claim), Instant.now());
    super.onDelete(claim, isFinalStateUnknown);
  }

  private Claim read(PersistentVolumeClaim claim) {
    return Claim.parse(json.asJson(claim));
  }

  /** What a claim that is not well says about that, and where. */
  String health(PersistentVolumeClaim claim) {
    Claim read = read(claim);
    return read.health().conditions().isEmpty()
        ? "unhealthy on the nodes " + read.nodeHealth().keySet()
        : "%s, stored as %s".formatted(read.health().conditions(), read.place());
  }

  Optional<Claim> named(String namespace, String name) {
    return get(new ResourceID(name, namespace)).map(this::read);
  }

  Decision check(PersistentVolumeClaim claim, Consent consent) {
    return guard.checkLoneFailure(read(claim), consent.statuses(), consent.minAge(), Instant.now());
  }

  /** Whether the watch has delivered the health of every Bound PVC that the API server has now. */
  boolean isUpToDate() {
    return context.getClient().persistentVolumeClaims().inAnyNamespace().list().getItems().stream()
        .filter(claim -> !claim.isMarkedForDeletion())
        .map(this::read)
        .filter(Claim::isBound)
        .allMatch(guard::hasObserved);
  }
}
