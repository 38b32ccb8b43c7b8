package io.github.csihealth.examples.monitor.status.inventory;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Ascii;
import com.google.common.net.UrlEscapers;
import io.github.csihealth.model.Claim;
import java.util.Optional;
import java.util.stream.Stream;

/** The kinds of objects that {@code status} reads, in the order in which it lists them. */
public enum Kind {

  /**
   * Leases are listed before PVCs, because a heartbeat confirms only PVCs that were read after it.
   */
  LEASE(
      "Lease", "coordination.k8s.io", /* isNamespaced= */ true, "Whether monitors run is unknown"),
  CLAIM(
      "PersistentVolumeClaim",
      /* group= */ "",
      /* isNamespaced= */ true,
      "The health of PVCs is missing"),
  POD(
      "Pod",
      /* group= */ "",
      /* isNamespaced= */ true,
      "Affected pods and the health of their mounts are missing"),
  NODE(
      "CSINode",
      "storage.k8s.io",
      /* isNamespaced= */ false,
      "The health of storage backends is missing"),
  VOLUME("PersistentVolume", /* group= */ "", /* isNamespaced= */ false, "Freshness is unknown"),
  EVENT(
      "Event",
      /* group= */ "",
      /* isNamespaced= */ true,
      "Health that only Events record is missing");

  private final String text;
  private final String impactIfMissing;
  private final String group;
  private final boolean isNamespaced;

  Kind(String text, String group, boolean isNamespaced, String impactIfMissing) {
    this.text = text;
    this.group = group;
    this.isNamespaced = isNamespaced;
    this.impactIfMissing = impactIfMissing;
  }

  /** Returns the name in the {@code kind} field of an object. */
  public String text() {
    return text;
  }

  /** Returns the sentence that tells users what the report lacks if this kind cannot be read. */
  public String impactIfMissing() {
    return impactIfMissing;
  }

  public static Optional<Kind> named(String text) {
    return Stream.of(values()).filter(kind -> kind.text.equals(text)).findFirst();
  }

  /**
   * Returns the kind of an object; empty for other kinds, including a custom resource with the same
   * name.
   */
  public static Optional<Kind> of(JsonNode object) {
    String text = object.path("kind").asText("");
    if (text.isEmpty()) {
      return Stream.of(values()).filter(kind -> kind.hasShapeOf(object)).findFirst();
    }
    String apiVersion = object.path("apiVersion").asText("");
    return named(text).filter(kind -> kind.isServedAt(apiVersion));
  }

  private boolean isServedAt(String apiVersion) {
    boolean namesNoGroup = !apiVersion.contains("/");
    return namesNoGroup
        || apiVersion.startsWith(group + "/")
        || (this == EVENT && apiVersion.startsWith("events.k8s.io/"));
  }

  /**
   * Whether an object has the fields of this kind. Typed clients, and therefore many collectors,
   * save objects without their kind.
   */
  private boolean hasShapeOf(JsonNode object) {
    JsonNode spec = object.path("spec");
    JsonNode status = object.path("status");
    return switch (this) {
      case LEASE -> hasAny(spec, "holderIdentity", "renewTime");
      case CLAIM ->
          hasAny(spec, "volumeName")
              || hasAny(spec.path("resources").path("requests"), "storage")
              || hasAny(status, "healthStatus", "accessModes")
              || hasHealthAnnotation(object);
      case POD ->
          hasAny(spec, "containers", "volumes")
              || hasAny(status, "volumeHealth", "volumeStatuses", "containerStatuses");
      case NODE ->
          hasAny(spec, "drivers", "driverRegistrations") || hasAny(status, "storageHealth");
      case VOLUME -> hasAny(spec, "claimRef", "capacity", "csi");
      case EVENT -> hasAny(object, "involvedObject", "regarding");
    };
  }

  private static boolean hasAny(JsonNode object, String... fields) {
    return Stream.of(fields).anyMatch(object::has);
  }

  private static boolean hasHealthAnnotation(JsonNode object) {
    Claim claim = Claim.fromTree(object);
    return !claim.healthByPlace().isEmpty() || !claim.nodeHealth().isEmpty();
  }

  /** The name in RBAC and for kubectl. */
  public String resource() {
    return plural() + (group.isEmpty() ? "" : "." + group);
  }

  /** Returns the API path of the collection. An empty namespace means all namespaces. */
  public String path(String namespace) {
    String api = group.isEmpty() ? "/api/v1/" : "/apis/" + group + "/v1/";
    if (!isNamespaced || namespace.isEmpty()) {
      return api + plural();
    }
    String segment = UrlEscapers.urlPathSegmentEscaper().escape(namespace);
    return api + "namespaces/" + segment + "/" + plural();
  }

  private String plural() {
    return Ascii.toLowerCase(text) + "s";
  }
}
