package io.github.csihealth.examples.remediator;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementStep;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes the Events on PVCs. */
record Events(KubernetesClient client, boolean isDryRun) {

  private static final Logger LOG = LoggerFactory.getLogger(Events.class);

  private static final Map<Kind, String> REASONS =
      Map.of(
          Kind.RETAINING_VOLUME, "ReplacingVolume",
          Kind.DELETING_CLAIM, "DeletingClaim",
          Kind.EVICTING_POD, "DeletingPod",
          Kind.CREATING_CLAIM, "CreatingClaim",
          Kind.REPLACED, "VolumeReplaced",
          Kind.ABANDONED, "KeepingVolume");

  private static final Set<Reason> NOTHING_TO_DO =
      Set.of(Reason.NOT_FAILED, Reason.TOO_EARLY, Reason.NO_CLAIM);

  /** Emits the Event for a step before it is taken. Returns whether to take the step. */
  boolean announce(String namespace, String claim, ReplacementStep step) {
    String reason = REASONS.get(step.kind());
    if (reason != null && isDryRun) {
      publish(
          namespace, claim, step.claimUid(), "DryRun", "Not done in a dry run: " + step.message());
    } else if (reason != null) {
      publish(namespace, claim, step.claimUid(), reason, step.message());
    }
    return !isDryRun;
  }

  /** Reports why no step was taken. */
  void explain(String namespace, String claim, ReplacementStep step) {
    if (step.kind() == Kind.BLOCKED) {
      String reason = step.reason() == Reason.STALLED ? "ReplacementBlocked" : "EvictionBlocked";
      publish(namespace, claim, step.claimUid(), reason, step.message());
    } else if (step.kind() == Kind.FAILED || (step.needsAttention() && step.claimUid().isEmpty())) {
      LOG.warn("{}/{}: {}", namespace, claim, step.message()); // An Event needs the PVC's UID.
    } else if (step.needsAttention() || isWaitWorthAnEvent(step)) {
      publish(namespace, claim, step.claimUid(), "NotReplacingVolume", step.message() + hint(step));
    }
  }

  /** Whether it is a wait that ends by itself, but delays the replacement of a failed volume. */
  private static boolean isWaitWorthAnEvent(ReplacementStep step) {
    boolean endsAtOnce = step.checkAgain().filter(delay -> delay.toSeconds() <= 1).isPresent();
    return step.kind() == Kind.WAITING
        && !NOTHING_TO_DO.contains(step.reason())
        && !step.claimUid().isEmpty()
        && !endsAtOnce;
  }

  private static String hint(ReplacementStep step) {
    if (step.reason() == Reason.NO_HEARTBEAT) {
      return "; --require-heartbeat is set";
    }
    return step.message().contains("returned 403") ? "; see rbac.yaml" : "";
  }

  /** Publishes an Event, unless the PVC has one with this reason and message already. */
  void publish(String namespace, String claim, String uid, String reason, String message) {
    String now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    Event event =
        new EventBuilder()
            .withNewMetadata()
            .withNamespace(namespace)
            .withName(
                "%s.%s.%x".formatted(reason.toLowerCase(Locale.ROOT), uid, message.hashCode()))
            .endMetadata()
            .withNewInvolvedObject()
            .withApiVersion("v1")
            .withKind("PersistentVolumeClaim")
            .withNamespace(namespace)
            .withName(claim)
            .withUid(uid)
            .endInvolvedObject()
            .withType("Warning")
            .withReason(reason)
            .withMessage(message)
            .withReportingComponent("remediator")
            .withFirstTimestamp(now)
            .withLastTimestamp(now)
            .withCount(1)
            .build();
    try {
      client.resource(event).create();
      LOG.info("{}/{} {}: {}", namespace, claim, reason, oneLine(message));
    } catch (KubernetesClientException e) {
      if (isNamespaceDeleted(e)) {
        LOG.info(
            "{}/{} {}, in a deleted namespace: {}", namespace, claim, reason, oneLine(message));
      } else if (e.getCode() != 409) { // It exists.
        throw e;
      }
    }
  }

  private static boolean isNamespaceDeleted(KubernetesClientException e) {
    return e.getCode() == 404 || String.valueOf(e.getMessage()).contains("is being terminated");
  }

  /** A message can quote an annotation, which must not start a log line of its own. */
  private static String oneLine(String message) {
    return message.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]+", " ");
  }
}
