package io.github.csihealth.testkit.internal.writer;

import static io.github.csihealth.model.KubernetesVersion.V1_37;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.internal.HealthSchema;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.pods.PodManifests;
import io.github.csihealth.testkit.internal.pods.PodState;
import io.github.csihealth.testkit.internal.pods.VolumeUse;
import io.github.csihealth.testkit.internal.reconciler.HealthKind;
import io.github.csihealth.testkit.internal.reconciler.VolumeKind;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** The health of one volume in the status of a pod. */
public record PodTarget(KubernetesVersion version, String driver)
    implements Target<VolumeHealthCondition> {
  private static final String VOLUME = "data-1";
  private static final OtherNames OTHER_VOLUMES =
      new OtherNames("data", "data-10", "old-data-1", "logs");

  /**
   * The index of the volume under test in {@code spec.volumes}, which is neither first nor last.
   */
  private static final int POSITION = 1;

  private static final String OWNER_UID = "00000000-0000-0004-0000-000000000000";

  @Override
  public HealthKind<VolumeHealthCondition> kind() {
    return VolumeKind.VOLUME;
  }

  @Override
  public String listField() {
    return HealthSchema.podField(version);
  }

  @Override
  public String name() {
    return VOLUME;
  }

  @Override
  public OtherNames otherNames() {
    return OTHER_VOLUMES;
  }

  @Override
  public ObjectNode newObject() {
    ObjectNode pod = Json.object().put("apiVersion", "v1").put("kind", "Pod");
    pod.withObject("/metadata").put("namespace", "shop").put("name", "web-0");
    pod.withObject("/spec").put("nodeName", "node-1");
    ArrayNode volumes = pod.withArray("/spec/volumes");
    for (String name : OTHER_VOLUMES.all()) {
      PodManifests.setClaim(volumes.addObject().put("name", name), name + "-web-0");
    }
    PodManifests.addToken(pod);
    volumes.forEach(volume -> VolumeUse.MOUNT.addTo(pod, (ObjectNode) volume));
    volumes.insertObject(POSITION).put("name", VOLUME);
    return pod;
  }

  @Override
  public List<List<Trait>> features() {
    var entries = new HealthEntries<>(this);
    var layouts = new ArrayList<>(entries.layouts());
    if (version != V1_37) {
      layouts.add(new Trait("the entries also have a hostPhase", this::addHostPhases));
    }
    return List.of(metadata(), sources(), uses(), states(), entries.otherEntries(), layouts);
  }

  private static List<Trait> metadata() {
    return List.of(
        new Trait("a StatefulSet owns the pod", pod -> setOwner(pod, "apps/v1", "StatefulSet")),
        new Trait("a Job owns the pod", pod -> setOwner(pod, "batch/v1", "Job")),
        new Trait(
            "the pod is default/debug.1, and has no owner, labels or annotations",
            pod -> pod.withObject("/metadata").put("namespace", "default").put("name", "debug.1")));
  }

  private static void setOwner(ObjectNode pod, String apiVersion, String kind) {
    pod.withObject("/metadata/labels").put("app", "web");
    pod.withObject("/metadata/annotations").put("example.com/note", "keep");
    pod.withArray("/metadata/ownerReferences")
        .addObject()
        .put("apiVersion", apiVersion)
        .put("kind", kind)
        .put("name", "web")
        .put("uid", OWNER_UID)
        .put("controller", true);
  }

  private List<Trait> sources() {
    return List.of(
        claim("the volume has the PVC of a StatefulSet", VOLUME + "-web-0"),
        claim("the volume has the name of its PVC", VOLUME),
        claim("the volume's PVC has the name of another volume", OTHER_VOLUMES.first()),
        claim("another volume has the same PVC", OTHER_VOLUMES.first() + "-web-0"),
        new Trait(
            "the volume is a generic ephemeral volume",
            pod -> PodManifests.setGenericEphemeral(volumeOf(pod))),
        new Trait(
            "the volume is an inline CSI volume",
            pod -> PodManifests.setInlineCsi(volumeOf(pod), driver)));
  }

  private static Trait claim(String description, String claimName) {
    return new Trait(description, pod -> PodManifests.setClaim(volumeOf(pod), claimName));
  }

  private static List<Trait> uses() {
    return Stream.of(VolumeUse.values())
        .map(use -> new Trait(use.description(), pod -> use.addTo(pod, volumeOf(pod))))
        .toList();
  }

  /** Omits the finished states. A finished pod has no mounted volumes, so a writer may skip it. */
  private static List<Trait> states() {
    return Stream.of(PodState.values())
        .filter(state -> !state.isFinished())
        .map(state -> new Trait(state.description(), state::applyTo))
        .toList();
  }

  private static ObjectNode volumeOf(ObjectNode pod) {
    return (ObjectNode) pod.at("/spec/volumes").get(POSITION);
  }

  /** From Kubernetes v1.38 on, the entries also hold the state of the mounts. */
  private void addHostPhases(ObjectNode pod) {
    var entries = new HealthEntries<>(this);
    entries.addOwnEntryIfAbsent(pod);
    entries.getOrCreateList(pod).forEach(entry -> ((ObjectNode) entry).put("hostPhase", "Mounted"));
  }

  @Override
  public List<Trait> concurrentWrites() {
    return new HealthEntries<>(this)
        .concurrentWrites(
            new Trait(
                "changed the pod's conditions and container statuses",
                PodState.CRASH_LOOPING::applyTo));
  }

  @Override
  public String toJson(String name, Health<VolumeHealthCondition> health) {
    return ((VolumeHealthStatus) health).toJson(name, version);
  }

  @Override
  public VolumeHealthStatus healthIn(JsonNode pod) {
    return Pod.fromTree(pod).volumeHealthOf(VOLUME);
  }

  @Override
  public String statusPath(JsonNode pod) {
    return "/api/v1/namespaces/%s/pods/%s/status"
        .formatted(Json.metadata(pod, "namespace"), Json.metadata(pod, "name"));
  }
}
