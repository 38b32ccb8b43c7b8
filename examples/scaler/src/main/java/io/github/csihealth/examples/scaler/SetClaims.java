package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.fabric8.kubernetes.api.model.apps.StatefulSetStatus;
import io.github.csihealth.model.Claim;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The PVCs of a StatefulSet's replicas, including shared ones. PVCs left over from an earlier
 * scale-down do not count.
 *
 * @param missing how many of the PVCs do not exist
 */
record SetClaims(List<Entry> entries, long missing) {

  /** A PVC with the metadata that the health model omits. */
  record Entry(Claim claim, ObjectMeta metadata) {
    boolean isTerminating() {
      return metadata.getDeletionTimestamp() != null;
    }
  }

  /**
   * All PVCs of the cluster.
   *
   * @param podsByNamespace the pods of each namespace with a Terminating PVC, if RBAC allows
   *     listing them
   */
  record Index(
      ListMultimap<String, Entry> byPrefix,
      ListMultimap<String, Entry> byPodOwnerSet,
      ListMultimap<String, Entry> terminatingByNamespace,
      Map<String, List<Pod>> podsByNamespace) {

    Index(List<Entry> all, Map<String, List<Pod>> podsByNamespace) {
      this(
          Multimaps.index(all, SetClaims::prefix),
          Multimaps.index(all, SetClaims::podOwnerSet),
          Multimaps.index(
              Iterables.filter(all, Entry::isTerminating), entry -> entry.claim.namespace()),
          podsByNamespace);
    }

    Optional<Entry> named(String namespace, String name) {
      return byPrefix.get(prefix(namespace, name)).stream()
          .filter(entry -> entry.claim.name().equals(name))
          .findFirst();
    }

    /**
     * Finds a Terminating PVC that a pod of the StatefulSet may still be using, although the
     * template does not name it.
     */
    Optional<String> terminatingInPodOf(StatefulSet set) {
      String namespace = set.getMetadata().getNamespace();
      List<Pod> pods = podsByNamespace.get(namespace);
      return terminatingByNamespace.get(namespace).stream()
          .map(entry -> entry.claim.name())
          .filter(
              name ->
                  pods == null
                      ? mayRunAnotherTemplate(set)
                      : pods.stream()
                          .filter(pod -> pod.hasOwnerReferenceFor(set))
                          .flatMap(pod -> claimNames(pod.getSpec().getVolumes().stream()))
                          .anyMatch(name::equals))
          .findFirst();
    }

    /**
     * Finds a PVC that would be deleted with a pod of the StatefulSet. The pod may run an older
     * template.
     */
    Optional<String> ownedByPodOf(StatefulSet set) {
      return byPodOwnerSet
          .get(set.getMetadata().getNamespace() + "/" + set.getMetadata().getName())
          .stream()
          .map(entry -> entry.claim.name())
          .findFirst();
    }
  }

  static SetClaims of(StatefulSet set, int replicas, Index index) {
    var ordinals = set.getSpec().getOrdinals();
    long first = ordinals == null || ordinals.getStart() == null ? 0 : ordinals.getStart();
    var templates = set.getSpec().getVolumeClaimTemplates();
    List<Entry> own =
        templates.stream()
            .map(
                template ->
                    "%s/%s-%s-"
                        .formatted(
                            set.getMetadata().getNamespace(),
                            template.getMetadata().getName(),
                            set.getMetadata().getName()))
            .flatMap(prefix -> index.byPrefix.get(prefix).stream())
            .filter(entry -> ordinal(entry) >= first && ordinal(entry) < first + replicas)
            .toList();
    // A volumeClaimTemplate overrides the pod template's volume of the same name.
    Set<String> replaced =
        templates.stream().map(each -> each.getMetadata().getName()).collect(toSet());
    List<String> shared =
        claimNames(
                set.getSpec().getTemplate().getSpec().getVolumes().stream()
                    .filter(volume -> !replaced.contains(volume.getName())))
            .distinct()
            .toList();
    List<Entry> entries =
        Stream.concat(
                own.stream(),
                shared.stream()
                    .flatMap(name -> index.named(set.getMetadata().getNamespace(), name).stream()))
            .toList();
    return new SetClaims(
        entries, (long) replicas * templates.size() + shared.size() - entries.size());
  }

  /** Whether a pod of the StatefulSet may have been created from an earlier template. */
  private static boolean mayRunAnotherTemplate(StatefulSet set) {
    var status = Objects.requireNonNullElseGet(set.getStatus(), StatefulSetStatus::new);
    Long observed = status.getObservedGeneration();
    boolean isStatusStale = observed != null && observed < set.getMetadata().getGeneration();
    boolean isRollingOut = !Objects.equals(status.getCurrentRevision(), status.getUpdateRevision());
    // After a rollback, the revisions are equal, although a pod may still run another one.
    boolean hasOutdatedPod =
        Objects.requireNonNullElse(status.getUpdatedReplicas(), 0)
            < Objects.requireNonNullElse(status.getReplicas(), 0);
    return isStatusStale || isRollingOut || hasOutdatedPod;
  }

  private static Stream<String> claimNames(Stream<Volume> volumes) {
    return volumes
        .flatMap(volume -> Stream.ofNullable(volume.getPersistentVolumeClaim()))
        .map(source -> source.getClaimName());
  }

  /** The namespace and name of a PVC without its ordinal, such as {@code shop/data-db-}. */
  private static String prefix(Entry entry) {
    return prefix(entry.claim.namespace(), entry.claim.name());
  }

  private static String prefix(String namespace, String name) {
    return namespace + "/" + name.substring(0, name.lastIndexOf('-') + 1);
  }

  /** The StatefulSet of a pod that owns the PVC, such as {@code shop/db}; empty if no pod does. */
  private static String podOwnerSet(Entry entry) {
    return entry.metadata.getOwnerReferences().stream()
        .filter(owner -> owner.getKind().equals("Pod"))
        .map(owner -> entry.claim.namespace() + "/" + owner.getName().replaceFirst("-\\d+$", ""))
        .findFirst()
        .orElse("");
  }

  private static long ordinal(Entry entry) {
    String name = entry.claim.name();
    String suffix = name.substring(name.lastIndexOf('-') + 1);
    return suffix.matches("0|[1-9]\\d{0,9}") ? Long.parseLong(suffix) : -1;
  }

  Stream<Claim> claims() {
    return entries.stream().map(Entry::claim);
  }

  /**
   * Whether no PVC is Inaccessible or Unknown. A volume of unknown health may still be
   * inaccessible.
   */
  boolean areAccessible() {
    return claims()
        .noneMatch(claim -> claim.health().has(INACCESSIBLE) || claim.health().has(UNKNOWN));
  }

  List<String> names() {
    return claims().map(Claim::name).toList();
  }

  List<String> unbound() {
    return claims().filter(claim -> !claim.isBound()).map(Claim::name).toList();
  }

  Optional<String> terminating() {
    return entries.stream()
        .filter(Entry::isTerminating)
        .map(entry -> entry.claim.name())
        .findFirst();
  }
}
