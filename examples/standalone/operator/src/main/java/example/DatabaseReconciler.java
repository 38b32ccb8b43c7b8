package example;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthWatcher;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import java.time.Duration;
import java.util.Collections;
import java.util.List;

/** Runs each database in one pod, and gives it a new volume when its disk has failed. */
public class DatabaseReconciler implements Reconciler<Database> {
  private static final System.Logger LOG = System.getLogger(DatabaseReconciler.class.getName());
  private static final Duration WHILE_REPLACING = Duration.ofSeconds(1);

  private final KubernetesClient client;
  private final StorageHealth health;
  private final Duration resync;

  DatabaseReconciler(KubernetesClient client, HealthWatcher watcher, Duration resync) {
    this.client = client;
    this.health = new StorageHealth(client, watcher);
    this.resync = resync;
  }

  /** Takes the namespace of the health monitor. */
  public static void main(String[] args) throws Exception {
    var operator = new Operator();
    var client = operator.getKubernetesClient();
    var watcher =
        HealthWatcher.builder(Fabric8.api(client))
            .trustHeartbeatsIn(args.length == 0 ? "storage" : args[0])
            .podSelector(Manifests.LABEL)
            .start();
    operator.register(new DatabaseReconciler(client, watcher, Duration.ofMinutes(1)));
    operator.start();
  }

  @Override
  public List<EventSource<?, Database>> prepareEventSources(EventSourceContext<Database> context) {
    return List.of(health.changes());
  }

  @Override
  public UpdateControl<Database> reconcile(Database database, Context<Database> context) {
    Duration next = Collections.min(List.of(takeStep(database), resync));
    var status = new Database.Status(health.conditions(database));
    if (status.equals(database.getStatus())) {
      return UpdateControl.<Database>noUpdate().rescheduleAfter(next);
    }
    var patch = new Database();
    patch.getMetadata().setNamespace(database.getMetadata().getNamespace());
    patch.getMetadata().setName(database.getMetadata().getName());
    patch.setStatus(status);
    return UpdateControl.patchStatus(patch).rescheduleAfter(next);
  }

  /**
   * Reads which step is next from the cluster, so a restart loses nothing. Returns when to go on.
   */
  private Duration takeStep(Database database) {
    var claim = client.resource(Manifests.claim(database));
    var pod = client.resource(Manifests.pod(database));
    PersistentVolumeClaim stored = claim.get();
    if (stored == null) {
      claim.create();
    } else if (stored.isMarkedForDeletion()) {
      pod.delete(); // Kubernetes keeps the PVC while a pod uses it.
      return WHILE_REPLACING;
    }
    if (pod.get() == null) {
      pod.create();
    }
    Decision decision = health.replaceFailedVolume(database);
    if (decision.isSafe()) {
      client.resource(Manifests.warning(database, "ReplacingVolume", decision.message())).create();
      return Duration.ZERO;
    }
    if (decision.reason() != Decision.Reason.NOT_FAILED) {
      LOG.log(
          System.Logger.Level.INFO,
          "keeping the volume of " + database.getMetadata().getName() + ": " + decision.message());
    }
    return decision.checkAgain().orElse(resync);
  }
}
