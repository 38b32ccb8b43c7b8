package example;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import io.fabric8.kubernetes.api.model.Condition;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.operator.ReplacementPolicy;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.operator.VolumeReplacer;
import io.github.csihealth.runtime.Fabric8;
import io.javaoperatorsdk.operator.processing.event.ResourceID;
import io.javaoperatorsdk.operator.processing.event.source.inbound.SimpleInboundEventSource;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/** All of this operator's volume health logic. */
class StorageHealth {
  private static final long DEFAULT_REPLACE_AFTER_SECONDS = 300;

  private final HealthWatcher watcher;
  private final VolumeReplacer replacer;

  StorageHealth(HealthWatcher watcher) {
    this.watcher = watcher;
    replacer = VolumeReplacer.on(watcher);
  }

  /** Returns an event source that reconciles a database when its pod's storage health changes. */
  SimpleInboundEventSource<Database> changes() {
    var source = new SimpleInboundEventSource<Database>();
    watcher.onOwnerChange(
        owner -> source.propagateEvent(new ResourceID(owner.name(), owner.namespace())));
    return source;
  }

  /** Returns the database's conditions, with StorageHealthy brought up to date. */
  List<Condition> conditions(Database database) {
    var metadata = database.getMetadata();
    var health =
        watcher.ofPods(metadata.getNamespace(), Manifests.LABEL + "=" + metadata.getName());
    return Fabric8.withCondition(
        database.getStatus().conditions(), "StorageHealthy", metadata.getGeneration(), health);
  }

  /** Decides whether the storage of the database's pod has been unusable for long enough. */
  Decision mayFailOver(Database database) {
    var metadata = database.getMetadata();
    return watcher.mayActOnPod(metadata.getNamespace(), metadata.getName(), minAge(database));
  }

  /** Whether the standby's storage is known to be healthy, or only degraded. */
  boolean isStandbyStorageUsable(Database database) {
    // The age of a fault does not matter here, so this asks for one that no fault reaches.
    Decision decision =
        watcher.mayActOnPod(
            database.getMetadata().getNamespace(),
            database.getSpec().standby(),
            ChronoUnit.FOREVER.getDuration());
    return decision.reason() == Decision.Reason.NOT_FAILED;
  }

  /** Takes the next step to replace the volume if it has failed. The old volume is retained. */
  ReplacementStep replaceFailedVolume(Database database) {
    var policy =
        ReplacementPolicy.after(minAge(database), Set.of(INACCESSIBLE))
            .withReplicaOwners("Database"::equals)
            .allowingOnlyCopy(); // The database restores its backup on the new volume.
    var claim = Manifests.claim(database).getMetadata();
    return replacer.reconcile(claim.getNamespace(), claim.getName(), policy);
  }

  private static Duration minAge(Database database) {
    Long seconds = database.getSpec().replaceAfterSeconds();
    return Duration.ofSeconds(Objects.requireNonNullElse(seconds, DEFAULT_REPLACE_AFTER_SECONDS));
  }
}
