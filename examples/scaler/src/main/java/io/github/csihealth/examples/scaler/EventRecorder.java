package io.github.csihealth.examples.scaler;

import static java.net.HttpURLConnection.HTTP_CONFLICT;
import static java.net.HttpURLConnection.HTTP_NOT_FOUND;

import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Emits Events on StatefulSets. A failed Event is retried, and never blocks scaling. */
final class EventRecorder {

  private static final Logger LOG = LoggerFactory.getLogger(EventRecorder.class);

  /**
   * The queue limit, beyond which the oldest Events are dropped. The queue fills up if RBAC forbids
   * creating Events, for example.
   */
  private static final int MAX_PENDING = 10_000;

  private static final Set<String> NORMAL_REASONS =
      Set.of("ScaledUp", "ScalingResumed", "SpecChanged");

  private final KubernetesClient client;
  private final Map<String, Event> pendingByName = new LinkedHashMap<>();

  EventRecorder(KubernetesClient client) {
    this.client = client;
  }

  /**
   * Queues an Event. A repeated decision gets the same Event name, so it is stored only once until
   * the Event expires.
   */
  void record(StatefulSet set, String reason, String message, Instant now) {
    var metadata = set.getMetadata();
    String name =
        "%s.%s.%x".formatted(metadata.getUid(), metadata.getGeneration(), message.hashCode());
    String time = now.truncatedTo(ChronoUnit.SECONDS).toString();
    Event event =
        new EventBuilder()
            .withNewMetadata()
            .withNamespace(metadata.getNamespace())
            .withName(name)
            .endMetadata()
            .withNewInvolvedObject()
            .withApiVersion("apps/v1")
            .withKind("StatefulSet")
            .withNamespace(metadata.getNamespace())
            .withName(metadata.getName())
            .withUid(metadata.getUid())
            .endInvolvedObject()
            .withType(NORMAL_REASONS.contains(reason) ? "Normal" : "Warning")
            .withReason(reason)
            .withMessage(message)
            .withReportingComponent("scaler")
            .withFirstTimestamp(time)
            .withLastTimestamp(time)
            .withCount(1)
            .build();
    pendingByName.putIfAbsent(name, event);
    if (pendingByName.size() > MAX_PENDING) {
      pendingByName.remove(pendingByName.keySet().iterator().next());
    }
  }

  /**
   * Sends the queued Events. After a failure, the other Events of that namespace stay queued until
   * the next call.
   */
  void flush() {
    var failingNamespaces = new HashSet<String>();
    for (Event event : List.copyOf(pendingByName.values())) {
      String namespace = event.getMetadata().getNamespace();
      if (!failingNamespaces.contains(namespace) && send(event)) {
        pendingByName.remove(event.getMetadata().getName());
      } else {
        failingNamespaces.add(namespace);
      }
    }
  }

  /** Creates the Event in the API server. Returns false if it must be retried. */
  private boolean send(Event event) {
    String text =
        "%s/%s %s: %s"
            .formatted(
                event.getMetadata().getNamespace(),
                event.getInvolvedObject().getName(),
                event.getReason(),
                event.getMessage());
    try {
      client.resource(event).create();
      LOG.info("{}", text);
    } catch (KubernetesClientException e) {
      boolean alreadyExists = e.getCode() == HTTP_CONFLICT;
      boolean isNamespaceGone = e.getCode() == HTTP_NOT_FOUND;
      if (!alreadyExists && !isNamespaceGone) {
        LOG.warn("cannot emit the Event \"{}\": {}", text, e.getMessage());
        return false;
      }
    }
    return true;
  }
}
