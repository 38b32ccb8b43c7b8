package io.github.csihealth.examples.scaler;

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
   * The queue limit, beyond which the oldest Events are dropped, as when RBAC forbids creating
   * them.
   */
  private static final int MAX_PENDING = 10_000;

  private static final Set<String> NORMAL = Set.of("ScaledUp", "ScalingResumed", "SpecChanged");

  private final KubernetesClient client;
  private final Map<String, Event> pending = new LinkedHashMap<>();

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
            .withType(NORMAL.contains(reason) ? "Normal" : "Warning")
            .withReason(reason)
            .withMessage(message)
            .withReportingComponent("scaler")
            .withFirstTimestamp(time)
            .withLastTimestamp(time)
            .withCount(1)
            .build();
    pending.putIfAbsent(name, event);
    if (pending.size() > MAX_PENDING) {
      pending.remove(pending.keySet().iterator().next());
    }
  }

  /**
   * Sends the queued Events. After a failure, the rest of that namespace waits for the next call.
   */
  void flush() {
    var failing = new HashSet<String>();
    for (Event event : List.copyOf(pending.values())) {
      String namespace = event.getMetadata().getNamespace();
      if (!failing.contains(namespace) && send(event)) {
        pending.remove(event.getMetadata().getName());
      } else {
        failing.add(namespace);
      }
    }
  }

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
      if (e.getCode() != 409 && e.getCode() != 404) { // It exists, or its namespace is gone.
        LOG.warn("cannot emit the Event \"{}\": {}", text, e.getMessage());
        return false;
      }
    }
    return true;
  }
}
