package io.github.csihealth.examples.remediator;

import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.operator.ReplacementStep.Kind;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes the Events on PVCs.
 *
 * @param isDryRun whether this is a dry run, in which the {@link Remediator} skips each step and
 *     the Event says so
 */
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

  /** The steps that lead to the deletion of a PVC. They are never taken without their Event. */
  private static final Set<Kind> NEED_EVENT = Set.of(Kind.RETAINING_VOLUME, Kind.DELETING_CLAIM);

  /** The status codes with which RBAC, a webhook or a policy rejects an Event. */
  private static final Set<Integer> REJECTIONS = Set.of(400, 403, 422);

  /** The reasons for a wait in which no replacement is due. Such a wait gets no Event. */
  private static final Set<Reason> NOTHING_TO_DO =
      Set.of(Reason.NOT_FAILED, Reason.TOO_EARLY, Reason.NO_CLAIM);

  /**
   * An ordinary wait gets no Event if it is shorter than this. An example is the one-second wait
   * after a PVC has changed during a check.
   */
  private static final Duration NOTICEABLE_WAIT = Duration.ofSeconds(2);

  /**
   * Emits the Event for a step before it is taken. In a dry run, the Event says what is skipped.
   *
   * @throws KubernetesClientException if the step must wait for its Event. Once the PVC is deleted,
   *     a rejected Event is only logged, because waiting could leave the pod without a volume
   */
  void announce(String namespace, String claim, ReplacementStep step) {
    String reason = REASONS.get(step.kind());
    if (reason == null) {
      return;
    }
    if (isDryRun) {
      publish(
          namespace, claim, step.claimUid(), "DryRun", "Not done in a dry run: " + step.message());
      return;
    }
    try {
      publish(namespace, claim, step.claimUid(), reason, step.message());
    } catch (KubernetesClientException e) {
      if (NEED_EVENT.contains(step.kind()) || !REJECTIONS.contains(e.getCode())) {
        throw e;
      }
    }
  }

  /** Reports why no step was taken, in an Event or in the log. */
  void explain(String namespace, String claim, ReplacementStep step) {
    if (step.kind() == Kind.BLOCKED) {
      String reason = step.reason() == Reason.STALLED ? "ReplacementBlocked" : "EvictionBlocked";
      publish(namespace, claim, step.claimUid(), reason, step.message());
      return;
    }
    if (step.kind() == Kind.FAILED) {
      logWarning(namespace, claim, step);
      return;
    }
    if (step.claimUid().isEmpty()) { // An Event needs the PVC's UID, so log instead.
      if (step.needsAttention()) {
        logWarning(namespace, claim, step);
      }
      return;
    }
    if (step.needsAttention() || delaysReplacement(step)) {
      publish(namespace, claim, step.claimUid(), "NotReplacingVolume", step.message() + hint(step));
    }
  }

  private static void logWarning(String namespace, String claim, ReplacementStep step) {
    LOG.warn("{}/{}: {}", namespace, claim, step.message());
  }

  /** Whether the step is a wait that delays the replacement of a failed volume noticeably. */
  private static boolean delaysReplacement(ReplacementStep step) {
    boolean isBrief =
        step.checkAgain().filter(delay -> delay.compareTo(NOTICEABLE_WAIT) < 0).isPresent();
    return step.kind() == Kind.WAITING && !NOTHING_TO_DO.contains(step.reason()) && !isBrief;
  }

  /**
   * Returns a suffix for the message that names the flag or file behind the wait, if there is one.
   */
  private static String hint(ReplacementStep step) {
    if (step.reason() == Reason.NO_HEARTBEAT) {
      return "; see --heartbeat-namespace and --trust-without-heartbeat";
    }
    // A step has no status code. VolumeReplacer quotes the code of a failed request in the message,
    // as in "the API server returned 403".
    boolean isForbidden = step.message().contains("returned 403");
    return isForbidden ? "; see rbac.yaml" : "";
  }

  /**
   * Publishes an Event, unless the PVC already has an Event with this reason and message. The
   * Event's name is derived from both, so the API server rejects a repeat as a conflict.
   */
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
        LOG.warn(
            "cannot emit the Event \"{}/{} {}: {}\": {}",
            namespace,
            claim,
            reason,
            oneLine(message),
            oneLine(String.valueOf(e.getMessage())));
        throw e;
      }
    }
  }

  /** Whether the Event was rejected because its namespace is gone, or is still Terminating. */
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
