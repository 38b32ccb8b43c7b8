package io.github.csihealth.examples.remediator;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Locale;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Publishes Events on claims. */
record Events(KubernetesClient client) {

  private static final Logger LOG = LoggerFactory.getLogger(Events.class);

  /**
   * Publishes an Event, unless there is one with this reason, subject and message already.
   *
   * @param subject what the message is about: the claim, its volume or a pod
   */
  void publish(HasMetadata claim, HasMetadata subject, String reason, String message) {
    String now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
    Event event =
        new EventBuilder()
            .withNewMetadata()
            .withNamespace(claim.getMetadata().getNamespace())
            .withName(
                "%s.%s.%x"
                    .formatted(
                        reason.toLowerCase(Locale.ROOT),
                        subject.getMetadata().getUid(),
                        message.hashCode()))
            .endMetadata()
            .withNewInvolvedObject()
            .withApiVersion(claim.getApiVersion())
            .withKind(claim.getKind())
            .withNamespace(claim.getMetadata().getNamespace())
            .withName(claim.getMetadata().getName())
            .withUid(claim.getMetadata().getUid())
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
      LOG.info(
          "{}/{} {}: {}",
          claim.getMetadata().getNamespace(),
          claim.getMetadata().getName(),
          reason,
          message);
    } catch (KubernetesClientException e) {
      if (e.getCode() != 409) { // It exists.
        throw e;
      }
    }
  }
}
