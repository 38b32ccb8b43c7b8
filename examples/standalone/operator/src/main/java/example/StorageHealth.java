package example;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import io.fabric8.kubernetes.api.model.Condition;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthWatcher;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.inbound.SimpleInboundEventSource;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** All that this operator does about health. */
record StorageHealth(KubernetesClient client, HealthWatcher watcher) {

  /** Reconciles a database when the storage health of its pod changes. */
  SimpleInboundEventSource<Database> changes() {
    var source = new SimpleInboundEventSource<Database>();
    watcher.onChange(pod -> source.propagateEvent(new ResourceID(pod.name(), pod.namespace())));
    return source;
  }

  List<Condition> conditions(Database database) {
    var metadata = database.getMetadata();
    var health =
        watcher.ofPods(metadata.getNamespace(), Manifests.LABEL + "=" + metadata.getName());
    return Fabric8.withCondition(
        database.getStatus().conditions(), "StorageHealthy", metadata.getGeneration(), health);
  }

  /** Deletes the PVC if its volume has failed for good. Returns the decision. */
  Decision replaceFailedVolume(Database database) {
    long seconds = Objects.requireNonNullElse(database.getSpec().replaceAfterSeconds(), 300L);
    var policy =
        ReplacementPolicy.after(Duration.ofSeconds(seconds), Set.of(INACCESSIBLE))
            .withReplicaOwners("Database"::equals)
            .allowingOnlyCopy(); // There is a backup.
    var claim = Manifests.claim(database);
    var decision =
        watcher.mayReplace(
            claim.getMetadata().getNamespace(), claim.getMetadata().getName(), policy);
    if (decision.isSafe()) {
      client.resource(claim).lockResourceVersion(decision.claimVersion()).delete();
    }
    return decision;
  }
}
