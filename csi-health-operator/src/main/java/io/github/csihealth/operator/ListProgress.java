package io.github.csihealth.operator;

import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.operator.internal.view.ViewOptions;
import java.util.HashSet;
import java.util.Set;

/** Tracks which lists of a {@code ClusterView} are in progress, and which have ever completed. */
final class ListProgress {
  /** The namespace of a cluster-wide list. */
  private static final String ALL_NAMESPACES = "";

  /** What one list and its watch cover. */
  private record Scope(Resource resource, String namespace) {}

  private final ViewOptions options;
  private final Set<Scope> listsInProgress = new HashSet<>();
  private final Set<Scope> completedLists = new HashSet<>();

  ListProgress(ViewOptions options) {
    this.options = options;
  }

  void start(Resource resource, String namespace) {
    listsInProgress.add(new Scope(resource, namespace));
  }

  void complete(Resource resource, String namespace) {
    var scope = new Scope(resource, namespace);
    listsInProgress.remove(scope);
    completedLists.add(scope);
  }

  /** Whether a list of exactly this scope has completed, so that any further one is a relist. */
  boolean hasCompleted(Resource resource, String namespace) {
    return completedLists.contains(new Scope(resource, namespace));
  }

  /** Whether a list that includes this namespace is in progress. */
  boolean isInProgress(Resource resource, String namespace) {
    return listsInProgress.contains(new Scope(resource, ALL_NAMESPACES))
        || listsInProgress.contains(new Scope(resource, namespace));
  }

  /** Whether the PVCs and the PVs have been listed, and no list of PVCs is in progress. */
  boolean isSynced() {
    return areClaimsSynced() && hasCompleted(Resource.VOLUMES, ALL_NAMESPACES);
  }

  /** Whether all watched PVCs have been listed, and no list of PVCs is in progress. */
  boolean areClaimsSynced() {
    return wereAllClaimsListed()
        && listsInProgress.stream().noneMatch(list -> list.resource == Resource.CLAIMS);
  }

  private boolean wereAllClaimsListed() {
    if (hasCompleted(Resource.CLAIMS, ALL_NAMESPACES)) {
      return true;
    }
    Set<String> namespaces = options.watchedNamespaces();
    return !namespaces.isEmpty()
        && namespaces.stream().allMatch(namespace -> hasCompleted(Resource.CLAIMS, namespace));
  }
}
