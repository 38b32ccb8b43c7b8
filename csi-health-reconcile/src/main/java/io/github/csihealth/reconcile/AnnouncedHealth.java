package io.github.csihealth.reconcile;

import static com.google.common.base.Strings.nullToEmpty;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.reconcile.internal.events.HealthEvent;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.ResourceVersions;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The health in a Kubernetes Event. On a cluster that stores no health, Events are its only record.
 * Show it to users, but do not act on it: Events expire, and tenants can create them.
 *
 * @param subject what the Event is about
 * @param conditions the conditions, most severe first; empty for a recovery. A long Event may omit
 *     the milder ones. Those of a storage backend are converted to the severity that they have for
 *     a volume
 * @param lastSeen when the Event was last renewed; null if it has no such time
 * @param resourceVersion the {@code resourceVersion} of the Event
 */
public record AnnouncedHealth(
    Subject subject,
    List<VolumeHealthCondition> conditions,
    @Nullable Instant lastSeen,
    String resourceVersion) {

  private static final Pattern FIELD_PATH = Pattern.compile("(?:spec\\.volumes|drivers)\\{(.+)}");
  private static final Pattern LEGACY_MESSAGE = Pattern.compile("Volume (\\S+):");

  /**
   * The object that a series of Events is about, and the component that emits them.
   *
   * @param volume the volume's name in a pod, or the driver of a Node's storage backend; empty for
   *     a PersistentVolumeClaim
   * @param source the component that emitted the Event
   */
  public record Subject(
      String kind, String namespace, String name, String uid, String volume, String source) {

    /** Creates a subject. A null string becomes empty. */
    public Subject(
        @Nullable String kind,
        @Nullable String namespace,
        @Nullable String name,
        @Nullable String uid,
        @Nullable String volume,
        @Nullable String source) {
      this.kind = nullToEmpty(kind);
      this.namespace = nullToEmpty(namespace);
      this.name = nullToEmpty(name);
      this.uid = nullToEmpty(uid);
      this.volume = nullToEmpty(volume);
      this.source = nullToEmpty(source);
    }
  }

  /** Creates an announcement. A null string becomes empty. */
  public AnnouncedHealth(
      Subject subject,
      List<VolumeHealthCondition> conditions,
      @Nullable Instant lastSeen,
      @Nullable String resourceVersion) {
    this.subject = requireNonNull(subject, "subject");
    this.conditions = ImmutableList.copyOf(requireNonNull(conditions, "conditions"));
    this.lastSeen = lastSeen;
    this.resourceVersion = nullToEmpty(resourceVersion);
  }

  /**
   * Reads the health in an Event of {@code v1} or {@code events.k8s.io/v1}. It recognizes the
   * Events of this library's controllers, and the legacy {@code VolumeCondition} Events of
   * Kubernetes' own sidecar and the kubelet.
   *
   * @return the health; empty for any other Event
   */
  public static Optional<AnnouncedHealth> fromEvent(JsonNode event) {
    requireNonNull(event, "event");
    String message = firstText(event, "/message", "/note");
    return HealthEvent.parse(
            event.path("reason").asText(),
            message,
            ObjectFields.annotations(event).path(HealthEvent.CONDITIONS).asText())
        .map(
            conditions ->
                new AnnouncedHealth(
                    subjectOf(event, message),
                    conditions,
                    timeOf(event),
                    firstText(event, "/metadata/resourceVersion")));
  }

  /**
   * Returns the latest Event of each subject. A subject includes the source, so a recovery
   * supersedes only the Warnings of the same component.
   */
  public static List<AnnouncedHealth> latest(Collection<AnnouncedHealth> events) {
    requireNonNull(events, "events");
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
    String text =
        firstText(
            event,
            "/series/lastObservedTime",
            "/lastTimestamp",
            "/deprecatedLastTimestamp",
            "/eventTime");
    return ObjectFields.parseTime(text).orElse(null);
  }

  private static String firstText(JsonNode json, String... pointers) {
    return Stream.of(pointers)
        .map(pointer -> json.at(pointer).asText(""))
        .filter(text -> !text.isEmpty())
        .findFirst()
        .orElse("");
  }
}
