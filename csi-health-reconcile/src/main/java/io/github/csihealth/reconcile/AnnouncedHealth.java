package io.github.csihealth.reconcile;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import io.github.csihealth.reconcile.internal.events.HealthEvent;
import io.github.csihealth.reconcile.internal.events.HealthEventParser;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.ResourceVersions;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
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
    @EmptyIfMissing List<VolumeHealthCondition> conditions,
    @Nullable Instant lastSeen,
    @EmptyIfMissing String resourceVersion) {

  /**
   * Matches {@code spec.volumes{data}} of a pod, and {@code drivers{csi.example.com}} of a Node.
   */
  private static final Pattern FIELD_PATH = Pattern.compile("(?:spec\\.volumes|drivers)\\{(.+)}");

  /** Matches the start of the kubelet's legacy message, as in {@code Volume data: I/O error}. */
  private static final Pattern LEGACY_MESSAGE = Pattern.compile("Volume (\\S+):");

  /**
   * The object that a series of Events is about, and the component that emits them.
   *
   * @param volume the volume's name in a pod, or the driver of a Node's storage backend; empty for
   *     a PersistentVolumeClaim
   * @param source the component that emitted the Event
   */
  public record Subject(
      @EmptyIfMissing String kind,
      @EmptyIfMissing String namespace,
      @EmptyIfMissing String name,
      @EmptyIfMissing String uid,
      @EmptyIfMissing String volume,
      @EmptyIfMissing String source) {

    public Subject {
      requireNonNull(kind, "kind");
      requireNonNull(namespace, "namespace");
      requireNonNull(name, "name");
      requireNonNull(uid, "uid");
      requireNonNull(volume, "volume");
      requireNonNull(source, "source");
    }
  }

  public AnnouncedHealth {
    requireNonNull(subject, "subject");
    requireNonNull(conditions, "conditions");
    requireNonNull(resourceVersion, "resourceVersion");
    conditions = ImmutableList.copyOf(conditions);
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
    return HealthEventParser.parse(
            event.path("reason").asText(),
            message,
            ObjectFields.annotations(event).path(HealthEvent.KEYS_ANNOTATION).asText())
        .map(conditions ->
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
    events.forEach(event ->
        latest.merge(event.subject, event, (one, other) -> one.isBefore(other) ? other : one));
    return List.copyOf(latest.values());
  }

  private boolean isBefore(AnnouncedHealth other) {
    if (!resourceVersion.isEmpty() && !other.resourceVersion.isEmpty()) {
      return ResourceVersions.isOlder(resourceVersion, other.resourceVersion);
    }
    if (lastSeen != null && other.lastSeen != null && !lastSeen.equals(other.lastSeen)) {
      return lastSeen.isBefore(other.lastSeen);
    }
    // The order is unknown. A recovery counts as the earlier Event, so that it hides no Warning.
    boolean isRecovery = conditions.isEmpty();
    return isRecovery;
  }

  private static Subject subjectOf(JsonNode event, String message) {
    // events.k8s.io/v1 has "regarding", and v1 has "involvedObject".
    JsonNode object = event.path(event.has("regarding") ? "regarding" : "involvedObject");
    String kind = firstText(object, "/kind");
    return new Subject(
        kind,
        firstText(event, "/metadata/namespace"),
        firstText(object, "/name"),
        firstText(object, "/uid"),
        volumeOf(kind, firstText(object, "/fieldPath"), message),
        firstText(
            event,
            "/source/component",
            "/deprecatedSource/component",
            "/reportingComponent",
            "/reportingController"));
  }

  /** Returns the {@link Subject#volume} of an Event; empty if it names none. */
  private static String volumeOf(String kind, String fieldPath, String message) {
    if (!kind.equals("Pod") && !kind.equals("Node")) {
      return "";
    }
    Matcher inFieldPath = FIELD_PATH.matcher(fieldPath);
    if (inFieldPath.lookingAt()) {
      return inFieldPath.group(1);
    }
    Matcher inMessage = LEGACY_MESSAGE.matcher(message);
    return inMessage.lookingAt() ? inMessage.group(1) : "";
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

  /** Returns the first text at these JSON pointers that is not empty; empty if there is none. */
  private static String firstText(JsonNode json, String... pointers) {
    return Stream.of(pointers)
        .map(pointer -> json.at(pointer).asText(""))
        .filter(text -> !text.isEmpty())
        .findFirst()
        .orElse("");
  }
}
