package io.github.csihealth.examples.remediator;

import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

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

  /** The reason of the Event for each kind of step that is announced. */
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

  /**
   * Emits the Event for a step before it is taken. In a dry run, the Event says what is skipped.
   */
  void announce(String namespace, String claim, ReplacementStep step) {
    String reason = REASONS.get(step.kind());
    if (reason == null) {
      return;
    }
    if (isDryRun) {
      publish(
          namespace, claim, step.claimUid(), "DryRun", "Not done in a dry run: " + step.message());
    } else {
      publish(namespace, claim, step.claimUid(), reason, step.message());
    }
  }

  /** Reports why no step was taken, in an Event or in the log. */
  void explain(String namespace, String claim, ReplacementStep step) {
    boolean canEmitEvent = !step.claimUid().isEmpty(); // An Event needs the PVC's UID.
    if (step.kind() == Kind.BLOCKED) {
      String reason = step.reason() == Reason.STALLED ? "ReplacementBlocked" : "EvictionBlocked";
      publish(namespace, claim, step.claimUid(), reason, step.message());
    } else if (step.kind() == Kind.FAILED || (step.needsAttention() && !canEmitEvent)) {
      LOG.warn("{}/{}: {}", namespace, claim, step.message());
    } else if (canEmitEvent && (step.needsAttention() || delaysReplacement(step))) {
      publish(namespace, claim, step.claimUid(), "NotReplacingVolume", step.message() + hint(step));
    }
  }

  /** Whether the step is a wait that delays the replacement of a failed volume noticeably. */
  private static boolean delaysReplacement(ReplacementStep step) {
    boolean isQuickRecheck =
        step.checkAgain()
            .filter(delay -> delay.toSeconds() <= Preflight.RECHECK_DELAY.toSeconds())
            .isPresent();
    return step.kind() == Kind.WAITING && !NOTHING_TO_DO.contains(step.reason()) && !isQuickRecheck;
  }

  /**
   * Returns a suffix for the message that names the flag or file behind the wait, if there is one.
   */
  private static String hint(ReplacementStep step) {
    if (step.reason() == Reason.NO_HEARTBEAT) {
      return "; --require-heartbeat is set";
    }
    return step.message().contains("returned 403") ? "; see rbac.yaml" : "";
  }

  /** Publishes an Event, unless the PVC already has an Event with this reason and message. */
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
      } else if (e.getCode() != HTTP_CONFLICT) { // A conflict means that the Event already exists.
        throw e;
      }
    }
  }

  private static boolean isNamespaceDeleted(KubernetesClientException e) {
    return e.getCode() == HTTP_NOT_FOUND
        || String.valueOf(e.getMessage()).contains("is being terminated");
  }

  /**
   * Replaces control characters and line breaks, so a quoted annotation cannot forge a log line.
   */
  private static String oneLine(String message) {
    return message.replaceAll("[\\p{Cc}\\p{Zl}\\p{Zp}]+", " ");
  }
}
