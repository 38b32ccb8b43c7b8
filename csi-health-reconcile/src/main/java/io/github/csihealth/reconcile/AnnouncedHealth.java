package io.github.csihealth.reconcile;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.reconcile.internal.events.HealthEvent;
import io.github.csihealth.reconcile.internal.queue.ResourceVersions;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The health in a Kubernetes Event, which is its only record where the cluster stores none. Show it
 * to users, but do not act on it: Events expire, and tenants can create them.
 *
 * @param conditions the worst first; empty for a recovery. A long Event can lack the milder ones.
 *     Those of a storage backend have the severity of their status
 * @param lastSeen when the Event was last renewed; null if it does not say
 * @param resourceVersion of the Event
 */
public record AnnouncedHealth(
    Subject subject,
    List<VolumeHealthCondition> conditions,
    @Nullable Instant lastSeen,
    String resourceVersion) {

  private static final Pattern FIELD_PATH = Pattern.compile("(?:spec\\.volumes|drivers)\\{(.+)}");
  private static final Pattern LEGACY_MESSAGE = Pattern.compile("Volume (\\S+):");

  /**
   * What a series of Events is about, and who emits it.
   *
   * @param volume the name of the volume in a pod, or the driver of a Node's backend; empty for a
   *     PVC
   * @param source the component that emitted the Event
   */
  public record Subject(
      String kind, String namespace, String name, String uid, String volume, String source) {}

  public AnnouncedHealth {
    conditions = ImmutableList.copyOf(conditions);
  }

  /**
   * Reads an Event of {@code v1} or {@code events.k8s.io/v1} from this library's controllers, or a
   * legacy {@code VolumeCondition} Event of the upstream sidecar or the kubelet.
   *
   * @return empty for any other Event
   */
  public static Optional<AnnouncedHealth> fromEvent(JsonNode event) {
    String message = firstText(event, "/message", "/note");
    return HealthEvent.parse(
            event.path("reason").asText(),
            message,
            event.at("/metadata/annotations").path(HealthEvent.CONDITIONS).asText())
        .map(
            conditions ->
                new AnnouncedHealth(
                    subjectOf(event, message),
                    conditions,
                    timeOf(event),
                    firstText(event, "/metadata/resourceVersion")));
  }

  /** The current Event of each subject. A recovery ends only the Warnings of its own source. */
  public static List<AnnouncedHealth> latest(Collection<AnnouncedHealth> events) {
    var latest = new LinkedHashMap<Subject, AnnouncedHealth>();
    events.forEach(
        event ->
            latest.merge(event.subject, event, (one, other) -> one.isBefore(other) ? other : one));
    return List.copyOf(latest.values());
  }

  private boolean isBefore(AnnouncedHealth other) {
    if (!resourceVersion.isEmpty() && !other.resourceVersion.isEmpty()) {
      return ResourceVersions.isOlder(resourceVersion, other.resourceVersion);
    }
    return (lastSeen == null || other.lastSeen == null || lastSeen.equals(other.lastSeen))
        ? conditions.isEmpty()
        : lastSeen.isBefore(other.lastSeen);
  }

  private static Subject subjectOf(JsonNode event, String message) {
    JsonNode object = event.path(event.has("regarding") ? "regarding" : "involvedObject");
    String kind = firstText(object, "/kind");
    String volume =
        Stream.of(
                FIELD_PATH.matcher(firstText(object, "/fieldPath")),
                LEGACY_MESSAGE.matcher(message))
            .filter(matcher -> (kind.equals("Pod") || kind.equals("Node")) && matcher.lookingAt())
            .map(matcher -> matcher.group(1))
            .findFirst()
            .orElse("");
    return new Subject(
        kind,
        firstText(event, "/metadata/namespace"),
        firstText(object, "/name"),
        firstText(object, "/uid"),
        volume,
        firstText(
            event,
            "/source/component",
            "/deprecatedSource/component",
            "/reportingComponent",
            "/reportingController"));
  }

  private static @Nullable Instant timeOf(JsonNode event) {
    try {
      return Instant.parse(
          firstText(
              event,
              "/series/lastObservedTime",
              "/lastTimestamp",
              "/deprecatedLastTimestamp",
              "/eventTime"));
    } catch (DateTimeException e) {
      return null;
    }
  }

  private static String firstText(JsonNode json, String... pointers) {
    return Stream.of(pointers)
        .map(pointer -> json.at(pointer).asText(""))
        .filter(text -> !text.isEmpty())
        .findFirst()
        .orElse("");
  }
}
