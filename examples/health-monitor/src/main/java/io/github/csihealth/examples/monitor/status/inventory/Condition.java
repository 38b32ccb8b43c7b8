package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.annotation.JsonValue;
import com.google.common.base.Ascii;
import com.google.common.collect.Lists;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.AnnouncedHealth;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One condition of a PVC, pod or CSINode.
 *
 * @param part the PV of a PVC, the volume of a pod, or the driver of a CSINode
 * @param place status, annotation, vsphere, csi-addons, event, or agent for a node agent's Lease
 * @param node the reporting node, for csi-addons; otherwise empty
 * @param time the {@code lastTransitionTime}, or when an Event was last seen
 * @param since the {@code lastTransitionTime}, or since when Events have shown the condition, or
 *     its pod has waited
 */
public record Condition(
    Kind kind,
    String namespace,
    String name,
    String part,
    HealthCondition<?> value,
    String place,
    String node,
    @Nullable Instant time,
    @Nullable Instant since) {

  private static final String STATUS = "status";
  public static final String EVENT = "event";
  public static final String AGENT = "agent";

  /** The reason of a deleted volume's condition. */
  static final String NOT_FOUND = "VolumeNotFound";

  /** The reason of the Event for a deletion that the sidecar has inferred. */
  static final String NOT_FOUND_EVENT = "VolumeHealthNotFound";

  public static final Comparator<Condition> WORST_FIRST =
      Comparator.comparing(Condition::severity)
          .thenComparing(condition -> condition.kind == Kind.NODE);

  private Condition(
      Kind kind,
      String namespace,
      String name,
      String part,
      HealthCondition<?> value,
      String place,
      String node,
      @Nullable Instant time) {
    this(kind, namespace, name, part, value, place, node, time, time);
  }

  public Condition withSince(@Nullable Instant start) {
    return new Condition(kind, namespace, name, part, value, place, node, time, start);
  }

  public static List<Condition> storedIn(Claim claim) {
    var all = new ArrayList<Condition>();
    claim
        .healthByPlace()
        .forEach((place, health) -> all.addAll(of(claim, health, nameOf(place), "")));
    claim.nodeHealth().forEach((node, health) -> all.addAll(of(claim, health, "csi-addons", node)));
    return all;
  }

  public static List<Condition> storedIn(Pod pod) {
    var all = new ArrayList<Condition>();
    pod.volumeHealth().forEach((volume, health) -> all.addAll(of(pod, volume, health, STATUS)));
    pod.annotatedHealth()
        .forEach((volume, health) -> all.addAll(of(pod, volume, health, "annotation")));
    return all;
  }

  /**
   * Returns the conditions in a CSINode, except those of drivers that are no longer registered,
   * which nothing updates.
   */
  public static List<Condition> storedIn(CsiNode node) {
    var all = new ArrayList<Condition>();
    for (Map.Entry<String, StorageHealthStatus> backend : node.storageHealth().entrySet()) {
      String driver = backend.getKey();
      if (node.drivers().contains(driver)) {
        for (StorageHealthCondition value : backend.getValue().conditions()) {
          all.add(ofBackend(node.name(), driver, value, STATUS));
        }
      }
    }
    return all;
  }

  public static Condition ofBackend(
      String node, String driver, StorageHealthCondition value, String place) {
    return new Condition(Kind.NODE, "", node, driver, value, place, "", value.lastTransitionTime());
  }

  /** Returns a fault of a pod's volume that is in the Lease of a node agent. */
  public static Condition reportedByAgent(Pod pod, String volume, VolumeHealthCondition value) {
    return new Condition(Kind.POD, pod.namespace(), pod.name(), volume, value, AGENT, "", null);
  }

  /** Returns the conditions in an Event about a PVC or a pod. */
  public static List<Condition> announcedBy(EventEntry.OfHealth entry, String part) {
    AnnouncedHealth event = entry.health();
    Kind kind = Kind.named(event.subject().kind()).orElseThrow();
    String namespace = event.subject().namespace();
    String name = event.subject().name();
    return Lists.transform(
        event.conditions(),
        value ->
            new Condition(
                kind,
                namespace,
                name,
                part,
                value,
                EVENT,
                "",
                event.lastSeen(),
                entry.firstSeen()));
  }

  public static String nameOf(HealthPlace place) {
    return Ascii.toLowerCase(place.name()).intern();
  }

  private static List<Condition> of(
      Claim claim, VolumeHealthStatus health, String place, String node) {
    return Lists.transform(
        health.conditions(),
        value ->
            new Condition(
                Kind.CLAIM,
                claim.namespace(),
                claim.name(),
                claim.volumeName(),
                value,
                place,
                node,
                health.lastTransitionTime()));
  }

  private static List<Condition> of(
      Pod pod, String volume, VolumeHealthStatus health, String place) {
    return Lists.transform(
        health.conditions(),
        value ->
            new Condition(
                Kind.POD,
                pod.namespace(),
                pod.name(),
                volume,
                value,
                place,
                "",
                health.lastTransitionTime()));
  }

  public String status() {
    return value instanceof StorageHealthCondition storage
        ? storage.statusText()
        : ((VolumeHealthCondition) value).statusText();
  }

  public VolumeHealthStatusType severity() {
    return value instanceof StorageHealthCondition storage
        ? storage.status().severity()
        : ((VolumeHealthCondition) value).status();
  }

  public boolean isEvent() {
    return place.equals(EVENT);
  }

  /**
   * Deduplicates the conditions of one object: keeps the first of each fault that is recorded in
   * several places.
   */
  public static List<Condition> distinct(Iterable<Condition> conditions) {
    var first = new LinkedHashMap<Fault, Condition>();
    conditions.forEach(condition -> first.putIfAbsent(condition.fault(), condition));
    // The Event of an inferred deletion has another status and reason than its condition.
    if (first.keySet().stream().anyMatch(fault -> fault.reason.equals(NOT_FOUND))) {
      first
          .values()
          .removeIf(each -> each.isEvent() && each.value.reason().equals(NOT_FOUND_EVENT));
    }
    return List.copyOf(first.values());
  }

  /** What identifies a fault of one object. Only a storage condition has modes. */
  private record Fault(
      String part,
      String status,
      String reason,
      String node,
      @Nullable AccessMode accessMode,
      @Nullable VolumeMode volumeMode) {}

  private Fault fault() {
    if (value instanceof StorageHealthCondition storage) {
      return new Fault(
          part, status(), value.reason(), "", storage.accessMode(), storage.volumeMode());
    }
    return new Fault(part, status(), value.reason(), node, null, null);
  }

  /** The JSON output, without empty fields. */
  @JsonValue
  public Map<String, String> fields() {
    var fields = new LinkedHashMap<String, String>();
    fields.put("kind", kind.text);
    fields.put("namespace", namespace);
    fields.put("name", name);
    fields.put(kind == Kind.NODE ? "driver" : "volume", part);
    fields.put("status", status());
    fields.put("reason", value.reason());
    fields.put("message", value.message());
    fields.put("place", place);
    fields.put("node", node);
    if (value instanceof StorageHealthCondition storage) {
      Optional.ofNullable(storage.accessMode())
          .ifPresent(mode -> fields.put("accessMode", mode.value()));
      Optional.ofNullable(storage.volumeMode())
          .ifPresent(mode -> fields.put("volumeMode", mode.value()));
    }
    fields.put(isEvent() ? "lastSeen" : "lastTransitionTime", Objects.toString(time, ""));
    fields.put("firstSeen", isEvent() || time == null ? Objects.toString(since, "") : "");
    fields.put("nextStep", NextSteps.of(value.reason()));
    fields.values().removeIf(String::isEmpty);
    return fields;
  }
}
