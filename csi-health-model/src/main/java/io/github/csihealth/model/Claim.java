package io.github.csihealth.model;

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
 * What a PersistentVolumeClaim says about health.
 *
 * @param volumeName the persistent volume that the claim names; empty if none
 * @param isBound whether the claim's phase is Bound
 * @param health the stored health; {@link VolumeHealthStatus#ABSENT} if there is none
 * @param problems what could not be read, with its path
 * @param healthByPlace the health in each place that has some. The first is that in {@code health}
 * @param nodeHealth what the nodes say that use the volume, by the name of the node. Only
 *     csi-addons stores this in claims; Kubernetes has it in pods
 * @param annotations the annotations of the claim
 * @param healthNotBefore the PVC's creation time if its health may have come with a copy or a
 *     restore, otherwise null. Health from before that time describes another object. This applies
 *     to third-party annotations, which name no UID, and to PVCs that Velero restored
 * @param ownerPodUid the pod that controls the PVC, as for a generic ephemeral volume; empty if
 *     none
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

  /** The API server drops the status of a new object, but Velero can write it back. */
  private static final String RESTORE_LABEL = "velero.io/restore-name";

  public Claim {
    problems = ImmutableList.copyOf(problems);
    healthByPlace = Maps.immutableEnumMap(healthByPlace);
    nodeHealth = ImmutableMap.copyOf(nodeHealth);
    annotations = ImmutableMap.copyOf(annotations);
  }

  /** A PVC whose health is known to be its own. */
  public Claim(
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
      Map<String, String> annotations) {
    this(
        namespace,
        name,
        uid,
        resourceVersion,
        volumeName,
        isBound,
        health,
        problems,
        healthByPlace,
        nodeHealth,
        annotations,
        null,
        "");
  }

  /** A claim without annotations. */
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
        health.equals(VolumeHealthStatus.ABSENT) ? Map.of() : Map.of(HealthPlace.STATUS, health),
        Map.of(),
        Map.of());
  }

  /**
   * Reads a claim as the API server sends it.
   *
   * <p>Health in the status counts first. Without it, that in {@link HealthAnnotation} counts, and
   * then what the vSphere driver says.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static Claim parse(String json) {
    return fromTree(JsonText.read(json));
  }

  /**
   * Reads a PVC as {@link #parse} does, from a Jackson 2 tree, which is neither changed nor kept.
   */
  public static Claim fromTree(JsonNode json) {
    return read(OBJECTS.only(json));
  }

  /**
   * Reads the claims in a list, as the API server or {@code kubectl get -o json} gives it. Objects
   * of other kinds in it are left out. What is no list is read as by {@link #parse}.
   *
   * @throws IllegalArgumentException if the text is not JSON
   */
  public static List<Claim> parseList(String json) {
    return OBJECTS.all(JsonText.read(json)).stream()
        .map(Claim::read)
        .collect(ImmutableList.toImmutableList());
  }

  private static Claim read(JsonPart claim) {
    JsonPart metadata = claim.object("metadata");
    JsonPart annotations = metadata.object("annotations");
    JsonPart status = claim.object("status");
    String uid = metadata.text("uid");

    var health = new EnumMap<HealthPlace, VolumeHealthStatus>(HealthPlace.class);
    JsonPart stored = status.object("healthStatus");
    if (stored.isPresent()) {
      health.put(HealthPlace.STATUS, VolumeHealthStatus.read(stored));
    }
    HealthAnnotation.read(annotations, uid)
        .ifPresent(ours -> health.put(HealthPlace.ANNOTATION, ours));
    ForeignAnnotations.vsphere(annotations)
        .ifPresent(theirs -> health.put(HealthPlace.VSPHERE, theirs));
    if (health.size() > 1) {
      // A status without conditions, such as {}, says nothing, and must not hide an annotation.
      health.computeIfPresent(
          HealthPlace.STATUS, (place, own) -> own.state() == HealthState.NOT_REPORTED ? null : own);
    }
    Map<String, VolumeHealthStatus> nodeHealth = ForeignAnnotations.csiAddons(annotations);
    boolean mayBeCopied =
        health.containsKey(HealthPlace.VSPHERE)
            || !nodeHealth.isEmpty()
            || metadata.part("labels").has(RESTORE_LABEL);
    return new Claim(
        metadata.text("namespace"),
        metadata.text("name"),
        uid,
        metadata.text("resourceVersion"),
        claim.object("spec").text("volumeName"),
        status.text("phase").equals("Bound"),
        Iterables.getFirst(health.values(), VolumeHealthStatus.ABSENT),
        claim.problems(),
        health,
        nodeHealth,
        annotations.texts(),
        mayBeCopied ? metadata.time("creationTimestamp") : null,
        metadata.objects("ownerReferences").stream()
            .filter(
                owner ->
                    owner.text("kind").equals("Pod") && owner.part("controller").node().asBoolean())
            .map(owner -> owner.text("uid"))
            .findFirst()
            .orElse(""));
  }

  /** Where {@link #health} is stored. */
  public HealthPlace place() {
    return Iterables.getFirst(healthByPlace.keySet(), HealthPlace.NONE);
  }

  /** The health that is stored in one place; {@link VolumeHealthStatus#ABSENT} if there is none. */
  public VolumeHealthStatus healthIn(HealthPlace place) {
    return healthByPlace.getOrDefault(place, VolumeHealthStatus.ABSENT);
  }

  /**
   * When each node in {@link #nodeHealth} last checked the volume. A report stays on the PVC after
   * its node stops checking, and proves nothing past this time. Nodes that give no time are
   * omitted.
   */
  public Map<String, Instant> nodeLastChecked() {
    return ForeignAnnotations.csiAddonsLastChecked(annotations);
  }

  /**
   * Whether {@link #health} may be from before {@link #healthNotBefore}, and so about another
   * object.
   */
  public boolean mayHaveCopiedHealth() {
    Instant since = health.lastTransitionTime();
    return healthNotBefore != null && (since == null || since.isBefore(healthNotBefore));
  }
}
