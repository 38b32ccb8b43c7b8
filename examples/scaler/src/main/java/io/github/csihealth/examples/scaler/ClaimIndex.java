package io.github.csihealth.examples.scaler;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.Volume;
import io.fabric8.kubernetes.api.model.apps.StatefulSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** All PVCs of the cluster at one poll, indexed to find those that concern a StatefulSet. */
final class ClaimIndex {

  private record Key(String namespace, String name) {}

  /** The PVCs by their name without its ordinal, such as {@code data-db-} for {@code data-db-0}. */
  private final ListMultimap<Key, ListedClaim> byNamePrefix = ArrayListMultimap.create();

  /** The PVCs that a pod owns, by the name of that pod's StatefulSet. */
  private final ListMultimap<Key, ListedClaim> podOwnedBySet = ArrayListMultimap.create();

  private final ListMultimap<String, ListedClaim> terminatingByNamespace =
      ArrayListMultimap.create();
  private final Map<String, List<Pod>> podsByNamespace;

  /**
   * Indexes the PVCs.
   *
   * @param podsByNamespace the pods of each namespace with a Terminating PVC
   */
  ClaimIndex(List<ListedClaim> claims, Map<String, List<Pod>> podsByNamespace) {
    this.podsByNamespace = podsByNamespace;
    for (ListedClaim claim : claims) {
      String namespace = claim.namespace();
      byNamePrefix.put(new Key(namespace, namePrefix(claim.name())), claim);
      setOfOwningPod(claim).ifPresent(set -> podOwnedBySet.put(new Key(namespace, set), claim));
      if (claim.isTerminating()) {
        terminatingByNamespace.put(namespace, claim);
      }
    }
  }

  /** Returns the name up to and including its last hyphen. */
  private static String namePrefix(String name) {
    return name.substring(0, name.lastIndexOf('-') + 1);
  }

  /**
   * If a pod such as {@code db-0} owns the PVC, returns its name without the ordinal: {@code db}.
   */
  private static Optional<String> setOfOwningPod(ListedClaim claim) {
    return claim.metadata().getOwnerReferences().stream()
        .filter(owner -> owner.getKind().equals("Pod"))
        .findFirst()
        .map(pod -> pod.getName().replaceFirst("-\\d+$", ""));
  }

  /** Returns the PVCs whose name up to its last hyphen is the prefix, such as {@code data-db-}. */
  List<ListedClaim> withNamePrefix(String namespace, String prefix) {
    return byNamePrefix.get(new Key(namespace, prefix));
  }

  Optional<ListedClaim> named(String namespace, String name) {
    return withNamePrefix(namespace, namePrefix(name)).stream()
        .filter(claim -> claim.name().equals(name))
        .findFirst();
  }

  /**
   * Returns the name of a PVC that would be deleted with a pod of the StatefulSet. The current
   * template need not have that PVC, because the pod may run an older template.
   */
  Optional<String> ownedByPodOf(StatefulSet set) {
    var key = new Key(set.getMetadata().getNamespace(), set.getMetadata().getName());
    return podOwnedBySet.get(key).stream().map(ListedClaim::name).findFirst();
  }

  /**
   * Returns the name of a Terminating PVC that a pod of the StatefulSet still uses, even if the
   * template does not name that PVC.
   */
  Optional<String> terminatingInPodOf(StatefulSet set) {
    return terminatingByNamespace.get(set.getMetadata().getNamespace()).stream()
        .map(ListedClaim::name)
        .filter(claimName -> uses(set, claimName))
        .findFirst();
  }

  private boolean uses(StatefulSet set, String claimName) {
    return podsByNamespace.getOrDefault(set.getMetadata().getNamespace(), List.of()).stream()
        .filter(pod -> pod.hasOwnerReferenceFor(set))
        .flatMap(pod -> pod.getSpec().getVolumes().stream())
        .map(Volume::getPersistentVolumeClaim)
        .anyMatch(source -> source != null && claimName.equals(source.getClaimName()));
  }
}
