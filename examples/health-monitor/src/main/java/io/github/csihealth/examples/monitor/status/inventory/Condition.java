package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.annotation.JsonValue;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Instant;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One condition of a PVC, pod or CSINode, as the report lists it. {@link Conditions} creates them.
 *
 * @param namespace empty for a CSINode
 * @param volumeOrDriver the PV of a PVC, the volume of a pod, or the driver of a CSINode
 * @param value a {@link StorageHealthCondition} for a CSINode, otherwise a {@link
 *     VolumeHealthCondition}
 * @param reportingNode the node that reported it, for {@link Place#CSI_ADDONS}; otherwise empty
 * @param time the time that its place records: the {@code lastTransitionTime}, or when the Event
 *     was last seen. Null if there is none
 * @param since when the condition began, from which its age is computed; null if that is unknown
 * @param sharesTime whether other conditions have the same {@code lastTransitionTime} field, which
 *     moved when the newest of them was added
 */
public record Condition(
    Kind kind,
    String namespace,
    String name,
    String volumeOrDriver,
    HealthCondition<?> value,
    Place place,
    String reportingNode,
    @Nullable Instant time,
    @Nullable Instant since,
    boolean sharesTime) {

  /** The reason of a deleted volume's condition. */
  public static final String NOT_FOUND = "VolumeNotFound";

  /** The reason of the Event for a deletion that the sidecar has inferred. */
  public static final String NOT_FOUND_EVENT = "VolumeHealthNotFound";

  /** Orders by severity. Within a severity, the conditions of volumes precede those of backends. */
  public static final Comparator<Condition> WORST_FIRST =
      Comparator.comparing(Condition::severity)
          .thenComparing(condition -> condition.kind == Kind.NODE);

  public Condition withSince(@Nullable Instant start) {
    return new Condition(
        kind,
        namespace,
        name,
        volumeOrDriver,
        value,
        place,
        reportingNode,
        time,
        start,
        sharesTime);
  }

  public String status() {
    return value.statusText();
  }

  public VolumeHealthStatusType severity() {
    return value instanceof StorageHealthCondition storage
        ? storage.status().severity()
        : ((VolumeHealthCondition) value).status();
  }

  public boolean isEvent() {
    return place == Place.EVENT;
  }

  /** Whether the condition may have begun before {@link #since}. */
  public boolean mayBeOlder() {
    return isEvent() || sharesTime;
  }

  /** The JSON output, without empty fields. */
  @JsonValue
  public Map<String, String> fields() {
    var fields = new LinkedHashMap<String, String>();
    fields.put("kind", kind.text());
    fields.put("namespace", namespace);
    fields.put("name", name);
    fields.put(kind == Kind.NODE ? "driver" : "volume", volumeOrDriver);
    fields.put("status", status());
    fields.put("reason", value.reason());
    fields.put("message", value.message());
    fields.put("place", place.text());
    fields.put("node", reportingNode);
    if (value instanceof StorageHealthCondition storage) {
      Optional.ofNullable(storage.accessMode())
          .ifPresent(mode -> fields.put("accessMode", mode.value()));
      Optional.ofNullable(storage.volumeMode())
          .ifPresent(mode -> fields.put("volumeMode", mode.value()));
    }
    fields.put(isEvent() ? "lastSeen" : "lastTransitionTime", Objects.toString(time, ""));
    // A lastTransitionTime already says when the condition began.
    boolean hasTransitionTime = !isEvent() && time != null;
    if (!hasTransitionTime) {
      fields.put("firstSeen", Objects.toString(since, ""));
    }
    fields.put("nextStep", NextSteps.of(value.reason()));
    fields.values().removeIf(String::isEmpty);
    return fields;
  }
}
