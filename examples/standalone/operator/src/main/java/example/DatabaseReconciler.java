package example;

import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.readiness.Readiness;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.runtime.Fabric8;
import io.javaoperatorsdk.operator.Operator;
import io.javaoperatorsdk.operator.api.reconciler.Context;
import io.javaoperatorsdk.operator.api.reconciler.EventSourceContext;
import io.javaoperatorsdk.operator.api.reconciler.Reconciler;
import io.javaoperatorsdk.operator.api.reconciler.UpdateControl;
import io.javaoperatorsdk.operator.processing.event.source.EventSource;
import io.javaoperatorsdk.operator.processing.retry.GradualRetry;
import java.net.HttpURLConnection;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Runs each database in one pod. When its disk has failed, it fails over and gets a new volume. */
@GradualRetry(maxAttempts = -1, maxInterval = 30_000) // Retry forever. The default is five retries.
public class DatabaseReconciler implements Reconciler<Database> {
  private static final System.Logger LOG = System.getLogger(DatabaseReconciler.class.getName());
  private static final String DEFAULT_MONITOR_NAMESPACE = "storage";

  private final KubernetesClient client;
  private final StorageHealth health;
  private final Duration resync;

  DatabaseReconciler(KubernetesClient client, StorageHealth health, Duration resync) {
    this.client = client;
    this.health = health;
    this.resync = resync;
  }

  /**
   * Starts the operator. The optional argument is the namespace of the health monitor. The README
   * explains the environment variables.
   */
  public static void main(String[] args) {
    try {
      start(args);
    } catch (Exception e) {
      LOG.log(System.Logger.Level.ERROR, "The operator cannot start", e);
      System.exit(1); // Threads that have already started would keep the JVM alive.
    }
  }

  private static void start(String[] args) throws Exception {
    String namespace = System.getenv().getOrDefault("WATCH_NAMESPACE", "");
    boolean watchesOneNamespace = !namespace.isBlank();
    var operator =
        new Operator(options ->
            options
                .withCloseClientOnStop(false) // The watcher uses the client until the JVM exits.
                .withReconciliationTerminationTimeout(Duration.ofSeconds(10)));
    var client = operator.getKubernetesClient();
    var watcher = HealthWatcher.builder(Fabric8.api(client)).podSelector(Manifests.LABEL);
    if (watchesOneNamespace) {
      watcher.inNamespaces(namespace);
    }
    Optional<String> monitorNamespace = Stream.of(args).findFirst();
    configureTrust(watcher, monitorNamespace);
    operator.register(
        new DatabaseReconciler(client, new StorageHealth(watcher.start()), Duration.ofMinutes(1)),
        options -> {
          if (watchesOneNamespace) {
            options.settingNamespace(namespace);
          }
        });
    // On SIGTERM, running reconciliations can finish. Remove this if you add leader election.
    operator.installShutdownHook();
    operator.start();
  }

  /**
   * Sets which health the watcher trusts: health that a heartbeat in the health monitor's namespace
   * covers, and all health of the driver that TRUSTED_DRIVER names.
   */
  private static void configureTrust(
      HealthWatcher.Builder watcher, Optional<String> monitorNamespace) {
    String trustedDriver = System.getenv().getOrDefault("TRUSTED_DRIVER", "");
    if (trustedDriver.isBlank()) {
      watcher.trustHeartbeatsIn(monitorNamespace.orElse(DEFAULT_MONITOR_NAMESPACE));
    } else {
      watcher.trustWithoutHeartbeat(trustedDriver);
      // The cluster may have no health monitor, so the default namespace does not apply.
      monitorNamespace.ifPresent(watcher::trustHeartbeatsIn);
    }
  }

  @Override
  public List<EventSource<?, Database>> prepareEventSources(EventSourceContext<Database> context) {
    return List.of(health.changes());
  }

  @Override
  public UpdateControl<Database> reconcile(Database database, Context<Database> context) {
    // The failover comes first, because a replacement removes the pod whose storage has failed.
    Duration delay = failOver(database).orElseGet(() -> replaceVolumeAndRun(database));
    Duration next = Collections.min(List.of(delay, resync));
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
   * Points the Service at the standby if the database's storage stays unusable. Returns a delay if
   * that is still to come, so that the replacement must wait.
   */
  private Optional<Duration> failOver(Database database) {
    String standby = database.getSpec().standby();
    if (standby == null) {
      return Optional.empty();
    }
    Decision decision = health.mayFailOver(database);
    if (decision.finding().isEmpty()) {
      return Optional.empty();
    }
    try {
      Service service = client.resource(Manifests.service(database)).get();
      Map<String, String> ownPod = Map.of(Manifests.LABEL, database.getMetadata().getName());
      if (service == null || !ownPod.equals(service.getSpec().getSelector())) {
        return Optional.empty(); // The Service moves only once.
      }
      if (!isReady(database.getMetadata().getNamespace(), standby)) {
        warn(database, "FailoverBlocked", "The pod of " + standby + " is not Ready");
        return Optional.empty();
      }
      if (!health.isStandbyStorageUsable(database)) {
        warn(
            database,
            "FailoverBlocked",
            "The storage of " + standby + " has failed, or its health is not known");
        return Optional.empty();
      }
      if (decision.isSafe()) {
        service.getSpec().setSelector(Map.of(Manifests.LABEL, standby));
        client.resource(service).update();
        warn(database, "FailedOver", "Clients use " + standby + ": " + decision.finding().get());
        return Optional.empty();
      }
      if (decision.needsAttention()) {
        warn(database, "FailoverBlocked", decision.message());
      }
    } catch (KubernetesClientException e) {
      warn(database, "FailoverBlocked", messageOf(e));
    }
    return Optional.of(decision.checkAgain().orElse(resync));
  }

  /** Whether a pod can serve clients. A Terminating pod cannot, although it may still be Ready. */
  private boolean isReady(String namespace, String podName) {
    Pod pod = client.pods().inNamespace(namespace).withName(podName).get();
    return pod != null && !pod.isMarkedForDeletion() && Readiness.isPodReady(pod);
  }

  /** Takes the next step of a replacement, creates what is missing, and returns the next delay. */
  private Duration replaceVolumeAndRun(Database database) {
    ReplacementStep step = health.replaceFailedVolume(database);
    report(database, step);
    try {
      // These calls also complete a replacement: the replacer removes the old PVC and pod, and then
      // waits for this operator to create them again.
      createIfMissing(Manifests.claim(database));
      createIfMissing(Manifests.pod(database));
      if (database.getSpec().standby() != null) {
        createIfMissing(Manifests.service(database));
      }
    } catch (KubernetesClientException e) {
      // A quota or a webhook may reject an object. The next reconciliation tries again.
      boolean isReplacing = !step.volumeName().isEmpty(); // A replacement names its old volume.
      warn(database, isReplacing ? "ReplacementBlocked" : "FailedCreate", messageOf(e));
    }
    return step.checkAgain().orElse(resync);
  }

  private static String messageOf(KubernetesClientException e) {
    return e.getStatus() == null ? e.getMessage() : e.getStatus().getMessage();
  }

  private void createIfMissing(HasMetadata object) {
    if (client.resource(object).get() == null) {
      // Ignore a conflict, because another operator replica may have just created the object.
      client.resource(object).createOr(existing -> object);
    }
  }

  /** Emits an Event if a replacement begins or is blocked, and logs all but routine steps. */
  private void report(Database database, ReplacementStep step) {
    if (step.kind() == ReplacementStep.Kind.RETAINING_VOLUME) {
      warn(database, "ReplacingVolume", step.message());
    } else if (step.needsAttention()) {
      warn(database, "ReplacementBlocked", step.message());
    }
    // Waiting for the PVC is routine, because a new database has no PVC yet.
    boolean awaitsPvc =
        step.kind() == ReplacementStep.Kind.WAITING && step.reason() == Decision.Reason.NO_CLAIM;
    if (step.reason() != Decision.Reason.NOT_FAILED && !awaitsPvc) {
      LOG.log(System.Logger.Level.INFO, database.getMetadata().getName() + ": " + step.message());
    }
  }

  /** Emits an Event, unless the database already has an Event with this message. */
  private void warn(Database database, String reason, String message) {
    try {
      client.resource(Manifests.warning(database, reason, message)).create();
    } catch (KubernetesClientException e) {
      if (e.getCode() != HttpURLConnection.HTTP_CONFLICT) {
        LOG.log(System.Logger.Level.WARNING, "Cannot emit the Event " + reason + ": " + message, e);
      }
    }
  }
}
