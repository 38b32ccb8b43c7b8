package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import com.google.common.collect.ListMultimap;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import io.github.csihealth.model.Claim;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The PVCs of a StatefulSet's replicas. Those left over from an earlier scale-down do not count.
 *
 * @param isComplete whether none is missing
 */
record SetClaims(List<Entry> entries, boolean isComplete) {

  /** A PVC with the metadata that the health model omits. */
  record Entry(Claim claim, ObjectMeta metadata) {}

  static SetClaims of(StatefulSet set, int replicas, ListMultimap<String, Entry> byPrefix) {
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
            .flatMap(prefix -> byPrefix.get(prefix).stream())
            .filter(entry -> ordinal(entry) >= first && ordinal(entry) < first + replicas)
            .toList();
    return new SetClaims(entries, entries.size() == (long) replicas * templates.size());
  }

  /** The namespace and name of a PVC without its ordinal, such as {@code shop/data-db-}. */
  static String prefix(Entry entry) {
    String name = entry.claim.name();
    return entry.claim.namespace() + "/" + name.substring(0, name.lastIndexOf('-') + 1);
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
    return find(metadata -> metadata.getDeletionTimestamp() != null);
  }

  Optional<String> ownedByPod() {
    return find(
        metadata ->
            metadata.getOwnerReferences().stream()
                .anyMatch(owner -> owner.getKind().equals("Pod")));
  }

  private Optional<String> find(Predicate<ObjectMeta> test) {
    return entries.stream().map(Entry::metadata).filter(test).map(ObjectMeta::getName).findFirst();
  }
}
