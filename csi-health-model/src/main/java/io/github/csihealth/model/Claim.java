package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ImmutableList;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The health of a PersistentVolumeClaim (PVC), with the fields that identify the PVC and its
 * volume. Create one with {@link #parse}, and read {@link #health}.
 *
 * <pre>{@code
 * Claim claim = Claim.parse(claimJson); // As from kubectl get pvc data -o json.
 * if (claim.health().state() == HealthState.UNHEALTHY) {
 *   System.out.println(claim.name() + ": " + claim.health().conditions());
 * }
 * }</pre>
 *
 * <p>A Jackson 2 or 3 mapper reads the Kubernetes object as {@link #parse} does, so you can also
 * convert a typed object of your client. The mapper writes this record in another form, without
 * {@code metadata}, and reads that form too. It throws for any other JSON.
 *
 * <p>Parsing throws only for text that is not JSON. Health that cannot be read is {@linkplain
 * HealthState#UNKNOWN unknown}, never healthy, and {@link #problems} names the field.
 *
 * @param volumeName the PersistentVolume in {@code spec.volumeName}; empty if there is none
 * @param isBound whether the PVC's phase is Bound
 * @param health the stored health, from the first {@link HealthPlace} that has any; {@link
 *     VolumeHealthStatus#ABSENT} if none has. A PVC whose phase is Lost is never healthy: unless it
 *     stores conditions, its health is {@code Unknown/ClaimLost}, which is stored in no place
 * @param problems the fields that could not be parsed, each with its JSON path
 * @param healthByPlace the health in each place that has any, in order of precedence. The first
 *     entry is {@code health}, unless that is {@code Unknown/ClaimLost}
 * @param nodeHealth the health that each node that uses the volume reports, by node name. Only
 *     csi-addons stores this on PVCs; Kubernetes stores it on pods, see {@link Pod#volumeHealth}
 * @param annotations all annotations of the PVC
 * @param healthNotBefore the PVC's creation time if its health may have come with a copy or a
 *     restore, otherwise null. Health from before that time describes another object. This applies
 *     to third-party annotations, which name no UID, and to PVCs that Velero restored
 * @param ownerPodUid the UID of the pod that controls the PVC, as for a generic ephemeral volume;
 *     empty if no pod does
 */
public record Claim(
    String namespace,
    String name,
    String uid,
    String resourceVersion,
    String volumeName,
    boolean isBound,
    VolumeHealthStatus health,
    List<String> problems,
    Map<HealthPlace, VolumeHealthStatus> healthByPlace,
    Map<String, VolumeHealthStatus> nodeHealth,
    Map<String, String> annotations,
    @Nullable Instant healthNotBefore,
    String ownerPodUid) {

  private static final ObjectsOfKind OBJECTS = new ObjectsOfKind("PersistentVolumeClaim");

  /**
   * The label of an object that Velero restored. Such a PVC may have the health of the original,
   * because Velero can restore the status too.
   */
  private static final String RESTORE_LABEL = "velero.io/restore-name";

  /** The health of a Lost PVC that stores no conditions. */
  private static final VolumeHealthStatus LOST =
      VolumeHealthStatus.ABSENT.with(
          new VolumeHealthCondition(
              VolumeHealthStatusType.UNKNOWN,
              "ClaimLost",
              "the PVC has lost its PersistentVolume"));

  /** Creates a PVC. To read a PVC from JSON, use {@link #parse}. */
  public Claim {
    requireNonNull(namespace, "namespace");
    requireNonNull(name, "name");
    requireNonNull(uid, "uid");
    requireNonNull(resourceVersion, "resourceVersion");
    requireNonNull(volumeName, "volumeName");
    requireNonNull(health, "health");
    requireNonNull(ownerPodUid, "ownerPodUid");
    problems = ImmutableList.copyOf(requireNonNull(problems, "problems"));
    healthByPlace = Maps.immutableEnumMap(requireNonNull(healthByPlace, "healthByPlace"));
    nodeHealth = ImmutableMap.copyOf(requireNonNull(nodeHealth, "nodeHealth"));
    annotations = ImmutableMap.copyOf(requireNonNull(annotations, "annotations"));
  }

  /**
   * Creates a PVC without annotations, whose health, if it has any, is in its status. To read a PVC
   * from JSON, use {@link #parse}.
   */
  public Claim(
      String namespace,
      String name,
      String uid,
      String resourceVersion,
      String volumeName,
      boolean isBound,
      VolumeHealthStatus health,
      List<String> problems) {
    this(
        namespace,
        name,
        uid,
        resourceVersion,
        volumeName,
        isBound,
        health,
        problems,
        onlyInStatus(requireNonNull(health, "health")),
        /* nodeHealth= */ Map.of(),
        /* annotations= */ Map.of(),
        /* healthNotBefore= */ null,
        /* ownerPodUid= */ "");
  }

  private static Map<HealthPlace, VolumeHealthStatus> onlyInStatus(VolumeHealthStatus health) {
    return VolumeHealthStatus.ABSENT.equals(health) ? Map.of() : Map.of(HealthPlace.STATUS, health);
  }

  /**
   * Parses a PVC from the JSON that the API server returns.
   *
   * <p>{@link #health} comes from {@code status.healthStatus} if the PVC has it, otherwise from
   * {@link HealthAnnotation}, and otherwise from the annotation of the vSphere driver. JSON that is
   * not a PVC, such as a list or an error response, gives unknown health and a {@linkplain
   * #problems problem}.
   *
   * @param json the raw JSON. A typed Kubernetes client that does not know {@code healthStatus} may
   *     drop that field, which makes the PVC look healthy
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static Claim parse(String json) {
    requireNonNull(json, "json");
    return fromTree(JsonText.read(json));
  }

  /**
   * Reads a PVC from a Jackson 2 tree, by the rules of {@link #parse}. The tree is neither modified
   * nor retained.
   */
  public static Claim fromTree(JsonNode json) {
    requireNonNull(json, "json");
    return read(OBJECTS.single(json));
  }

  /**
   * Parses the PVCs in a list from the API server or from {@code kubectl get -o json}. Objects of
   * other kinds are skipped. JSON that is not a list gives one element, as from {@link #parse}.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static List<Claim> parseList(String json) {
    requireNonNull(json, "json");
    return OBJECTS.all(JsonText.read(json)).stream().map(Claim::read).toList();
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static Claim fromJackson(Map<String, Object> json) {
    return MappedObjects.claim(json);
  }

  private static Claim read(JsonPart claim) {
    JsonPart metadata = claim.object("metadata");
    JsonPart annotations = metadata.object("annotations");
    JsonPart status = claim.object("status");
    String uid = metadata.text("uid");

    Map<HealthPlace, VolumeHealthStatus> healthByPlace =
        readHealthByPlace(status, metadata, annotations);
    Map<String, VolumeHealthStatus> nodeHealth = ForeignAnnotations.csiAddonsHealth(annotations);
    // Third-party annotations name no UID, so they may have been copied from another PVC.
    boolean mayBeCopied =
        healthByPlace.containsKey(HealthPlace.VSPHERE)
            || !nodeHealth.isEmpty()
            || metadata.part("labels").has(RESTORE_LABEL);

    String namespace = metadata.text("namespace");
    String name = metadata.text("name");
    String resourceVersion = metadata.text("resourceVersion");
    String volumeName = claim.object("spec").text("volumeName");
    String phase = status.text("phase");
    boolean isBound = phase.equals("Bound");
    VolumeHealthStatus health =
        Iterables.getFirst(healthByPlace.values(), VolumeHealthStatus.ABSENT);
    if (phase.equals("Lost") && health.isHealthy()) {
      // A monitor removes the health of a Lost PVC, and that must not look like a recovery.
      health = LOST;
    }
    Map<String, String> annotationTexts = annotations.textsByField();
    Instant healthNotBefore = mayBeCopied ? metadata.time("creationTimestamp") : null;
    String ownerPodUid = readOwnerPodUid(metadata);
    return new Claim(
        namespace,
        name,
        uid,
        resourceVersion,
        volumeName,
        isBound,
        health,
        claim.problems(),
        healthByPlace,
        nodeHealth,
        annotationTexts,
        healthNotBefore,
        ownerPodUid);
  }

  /** Reads the health in each place that has any, in order of precedence. */
  private static Map<HealthPlace, VolumeHealthStatus> readHealthByPlace(
      JsonPart status, JsonPart metadata, JsonPart annotations) {
    var health = new EnumMap<HealthPlace, VolumeHealthStatus>(HealthPlace.class);
    JsonPart healthStatus = status.object("healthStatus");
    VolumeHealthStatus inStatus = VolumeHealthStatus.ABSENT;
    if (healthStatus.isPresent()) {
      inStatus = VolumeHealthStatus.read(healthStatus);
      health.put(HealthPlace.STATUS, inStatus);
    }
    HealthAnnotation.read(metadata).ifPresent(found -> health.put(HealthPlace.ANNOTATION, found));
    ForeignAnnotations.vsphereHealth(annotations)
        .ifPresent(found -> health.put(HealthPlace.VSPHERE, found));

    // A status without conditions, such as {}, must not hide the health in an annotation.
    boolean hasAnnotatedHealth =
        health.containsKey(HealthPlace.ANNOTATION) || health.containsKey(HealthPlace.VSPHERE);
    if (hasAnnotatedHealth && inStatus.state() == HealthState.NOT_REPORTED) {
      health.remove(HealthPlace.STATUS);
    }
    return health;
  }

  /** Returns the UID of the pod that controls the PVC, or an empty string if no pod does. */
  private static String readOwnerPodUid(JsonPart metadata) {
    for (JsonPart owner : metadata.objects("ownerReferences")) {
      if (owner.text("kind").equals("Pod") && owner.isTrue("controller")) {
        return owner.text("uid");
      }
    }
    return "";
  }

  /** Returns the first place that stores health, or {@link HealthPlace#NONE} if none does. */
  public HealthPlace place() {
    return Iterables.getFirst(healthByPlace.keySet(), HealthPlace.NONE);
  }

  /**
   * Returns the health that is stored in one place, or {@link VolumeHealthStatus#ABSENT} if that
   * place has none.
   */
  public VolumeHealthStatus healthIn(HealthPlace place) {
    requireNonNull(place, "place");
    return healthByPlace.getOrDefault(place, VolumeHealthStatus.ABSENT);
  }

  /**
   * Returns when each node in {@link #nodeHealth} last checked the volume, by node name. A report
   * stays on the PVC after its node stops checking, and proves nothing past this time. Nodes that
   * give no time are omitted.
   */
  public Map<String, Instant> nodeLastChecked() {
    return ForeignAnnotations.csiAddonsLastChecked(annotations);
  }

  /**
   * Returns whether {@link #health} may have come with a copy or a restore, and so describe another
   * object. That is the case if {@link #healthNotBefore} is set, and the transition time is earlier
   * or missing.
   */
  public boolean mayHaveCopiedHealth() {
    Instant since = health.lastTransitionTime();
    return healthNotBefore != null && (since == null || since.isBefore(healthNotBefore));
  }
}
