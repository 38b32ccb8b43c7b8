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
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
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

  private static final Comparator<Pending> LONGEST_UNTRIED_FIRST =
      Comparator.comparingLong(pending -> pending.lastAttempt);

  private final KubernetesClient client;
  private final Map<String, Pending> pendingByName = new LinkedHashMap<>();
  private long flushes;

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
    pendingByName.putIfAbsent(name, new Pending(event));
    if (pendingByName.size() > MAX_PENDING) {
      pendingByName.remove(pendingByName.keySet().iterator().next());
    }
  }

  /**
   * Sends the queued Events. After a failure, the other Events of that namespace stay queued until
   * the next call. New Events go first, and failed ones take turns, so an Event that is always
   * rejected does not block the others.
   */
  void flush() {
    flushes++;
    var failingNamespaces = new HashSet<String>();
    for (Pending pending : pendingByName.values().stream().sorted(LONGEST_UNTRIED_FIRST).toList()) {
      String namespace = pending.event.getMetadata().getNamespace();
      if (failingNamespaces.contains(namespace)) {
        pending.logDelayOnce();
        continue;
      }
      pending.recordAttempt(flushes);
      if (send(pending.event)) {
        pendingByName.remove(pending.event.getMetadata().getName());
      } else {
        failingNamespaces.add(namespace);
      }
    }
  }

  /** Creates the Event in the API server. Returns false if it must be retried. */
  private boolean send(Event event) {
    String text = describe(event);
    try {
      client.resource(event).create();
      LOG.info("{}", text);
    } catch (KubernetesClientException e) {
      boolean alreadyExists = e.getCode() == HTTP_CONFLICT;
      if (!alreadyExists) {
        LOG.warn("cannot emit the Event \"{}\": {}", text, e.getMessage());
      }
      boolean isNamespaceGone = e.getCode() == HTTP_NOT_FOUND;
      return alreadyExists || isNamespaceGone;
    }
    return true;
  }

  private static String describe(Event event) {
    return "%s/%s %s: %s"
        .formatted(
            event.getMetadata().getNamespace(),
            event.getInvolvedObject().getName(),
            event.getReason(),
            event.getMessage());
  }

  /** An Event that has not been stored yet. */
  private static final class Pending {
    private final Event event;

    /** The number of the last flush that tried to send the Event; 0 if none has. */
    private long lastAttempt;

    private boolean isLogged;

    Pending(Event event) {
      this.event = event;
    }

    void recordAttempt(long flush) {
      lastAttempt = flush;
      isLogged = true; // A failed attempt is logged.
    }

    void logDelayOnce() {
      if (!isLogged) {
        LOG.warn("delaying the Event \"{}\", because another one has failed", describe(event));
      }
      isLogged = true;
    }
  }
}
