package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.github.csihealth.model.Claim;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The PVCs of a StatefulSet's replicas. Those left over from an earlier scale-down do not count.
 *
 * @param missing how many do not exist
 */
record SetClaims(List<Entry> entries, long missing) {

  /** A PVC with the metadata that the health model omits. */
  record Entry(Claim claim, ObjectMeta metadata) {}

  /** All PVCs of the cluster. */
  record Index(ListMultimap<String, Entry> byPrefix, ListMultimap<String, Entry> byPodOwnerSet) {

    Index(List<Entry> all) {
      this(Multimaps.index(all, SetClaims::prefix), Multimaps.index(all, SetClaims::podOwnerSet));
    }

    /** A PVC that is deleted with a pod of the set, which may run an older template. */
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
    List<Entry> entries =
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
    return new SetClaims(entries, (long) replicas * templates.size() - entries.size());
  }

  /** The namespace and name of a PVC without its ordinal, such as {@code shop/data-db-}. */
  private static String prefix(Entry entry) {
    String name = entry.claim.name();
    return entry.claim.namespace() + "/" + name.substring(0, name.lastIndexOf('-') + 1);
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

  /** A volume of unknown health may still be inaccessible. */
  boolean areAccessible() {
    return claims()
        .noneMatch(claim -> claim.health().has(INACCESSIBLE) || claim.health().has(UNKNOWN));
  }

  List<String> unbound() {
    return claims().filter(claim -> !claim.isBound()).map(Claim::name).toList();
  }

  Optional<String> terminating() {
    return entries.stream()
        .filter(entry -> entry.metadata.getDeletionTimestamp() != null)
        .map(entry -> entry.claim.name())
        .findFirst();
  }
}
