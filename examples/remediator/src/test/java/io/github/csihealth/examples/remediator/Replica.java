package io.github.csihealth.examples.remediator;

import com.google.errorprone.annotations.FormatMethod;
import io.fabric8.kubernetes.api.model.PersistentVolume;
import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.dsl.Resource;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A pod {@code <name>-0} with the PVCs {@code <volume>-<name>-0}, in a namespace of its name. Its
 * methods create the parts that a test needs, and take parts of manifests as YAML in flow style. A
 * parameter {@code volume} is the name of a volume in the pod, such as {@code data}.
 */
record Replica(KubernetesClient client, String name) {
  static final String ONE_GI = claimSpec("1Gi");
  static final String NO_METADATA = "labels: {}";

  /** Creates the namespace. */
  Replica {
    String namespace = "{apiVersion: v1, kind: Namespace, metadata: {name: %s}}";
    client.resource(yaml(namespace.formatted(name))).create();
  }

  /** The parser reads text that begins with a brace as JSON. */
  private static String yaml(String flowStyle) {
    return "---\n" + flowStyle;
  }

  /** The spec of a PVC of this size, without its braces. */
  static String claimSpec(String size) {
    return "accessModes: [ReadWriteOnce], resources: {requests: {storage: '%s'}}".formatted(size);
  }

  @FormatMethod
  private void create(String manifest, Object... arguments) {
    client.resource(yaml(String.format(manifest, arguments))).inNamespace(name).create();
  }

  Replica withStoppedStatefulSet(String claimSpec, String... volumes) {
    return withStatefulSet(/* replicas= */ 0, claimSpec, volumes);
  }

  /** Creates a StatefulSet with a claim template for each volume. */
  Replica withStatefulSet(int replicas, String claimSpec, String... volumes) {
    create(
        """
        {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: %s},
         spec: {replicas: %s, selector: {matchLabels: {app: db}}, volumeClaimTemplates: [%s],
           template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: db}]}}}}
        """,
        name,
        replicas,
        Stream.of(volumes)
            .map(volume -> "{metadata: {name: %s}, spec: {%s}}".formatted(volume, claimSpec))
            .collect(Collectors.joining(", ")));
    return this;
  }

  /** Creates a StatefulSet without claim templates, whose pod has these volumes. */
  void createStatefulSetWith(String podVolumes) {
    create(
        """
        {apiVersion: apps/v1, kind: StatefulSet, metadata: {name: %s},
         spec: {selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}},
           spec: {containers: [{name: db, image: db}], volumes: [%s]}}}}
        """,
        name, podVolumes);
  }

  void createBarePod(String podVolumes) {
    create(
        """
        {apiVersion: v1, kind: Pod, metadata: {name: %s-0},
         spec: {containers: [{name: db, image: db}], volumes: [%s]}}
        """,
        name, podVolumes);
  }

  /** The entry for this PVC among a pod's volumes. */
  String podVolume(String volume) {
    return "{name: %s, persistentVolumeClaim: {claimName: %s}}"
        .formatted(volume, claimName(volume));
  }

  void createClaim(String claimName, String metadata, String claimSpec) {
    create(
        "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %s, %s}, spec: {%s}}",
        claimName, metadata, claimSpec);
  }

  /** Creates the PVC of a generic ephemeral volume, as its controller would. */
  void createEphemeralClaim(String claimName) {
    String owner =
        "ownerReferences: [{apiVersion: v1, kind: Pod, name: %s-0, uid: '%s', controller: true}]"
            .formatted(name, pod().get().getMetadata().getUid());
    createClaim(claimName, owner, ONE_GI);
  }

  /** Creates a PV as a finished replacement leaves it, and returns its name. */
  String createOldVolume(String volume, String suffix, String size) {
    String pvName = String.join("-", name, volume, suffix);
    String manifest =
        """
        {apiVersion: v1, kind: PersistentVolume,
         metadata: {name: %1$s, labels: {csihealth.github.io/replaced: 'true'}},
         spec: {accessModes: [ReadWriteOnce], capacity: {storage: '%2$s'},
           persistentVolumeReclaimPolicy: Retain, csi: {driver: disk.example.com, volumeHandle: %1$s},
           claimRef: {namespace: %3$s, name: %4$s, uid: gone}}}
        """;
    client.resource(yaml(manifest.formatted(pvName, size, name, claimName(volume)))).create();
    return pvName;
  }

  String createOldVolume(String volume) {
    return createOldVolume(volume, "old", "1Gi");
  }

  String claimName(String volume) {
    return "%s-%s-0".formatted(volume, name);
  }

  Resource<PersistentVolumeClaim> claim(String volume) {
    return client.persistentVolumeClaims().inNamespace(name).withName(claimName(volume));
  }

  Resource<Pod> pod() {
    return client.pods().inNamespace(name).withName(name + "-0");
  }

  PersistentVolume pv(String pvName) {
    return client.persistentVolumes().withName(pvName).get();
  }

  boolean hasClaimInPhase(String volume, String phase) {
    PersistentVolumeClaim claim = claim(volume).get();
    return claim != null
        && !claim.isMarkedForDeletion()
        && phase.equals(claim.getStatus().getPhase());
  }

  /** The PVs that these PVCs name. */
  List<String> pvNames(String... volumes) {
    return Stream.of(volumes).map(volume -> claim(volume).get().getSpec().getVolumeName()).toList();
  }

  boolean isRunning(String... volumes) {
    return Stream.of(volumes).allMatch(volume -> hasClaimInPhase(volume, "Bound"))
        && pod().isReady();
  }
}
