package io.github.csihealth.operator;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Sets;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.reconcile.Heartbeat;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Lists that were just read from the API server, for {@link ClusterView#checkReplacement}. {@link
 * ReplacementChecker} starts with {@link #EMPTY}, and adds the lists that {@link
 * ClusterView#neededList} names. A snapshot is immutable.
 */
@CheckReturnValue
final class ClusterSnapshot {

  /**
   * The kinds of Kubernetes object that a {@link ClusterView} and its decisions use, in the order
   * in which to list them for a snapshot.
   */
  enum Resource {
    /** The heartbeats: Leases with the label {@link Heartbeat#LABEL}. */
    HEARTBEATS("Leases"),
    /** Pods. A snapshot needs those in the namespace of the PersistentVolumeClaim (PVC). */
    PODS("pods"),
    /** StatefulSets. A snapshot needs those in the PVC's namespace. */
    STATEFUL_SETS("StatefulSets"),
    /** PodDisruptionBudgets. A snapshot needs those in the PVC's namespace. */
    DISRUPTION_BUDGETS("PodDisruptionBudgets"),
    /** CSINodes. A snapshot needs all of them. */
    CSI_NODES("CSINodes"),
    /** PVCs. A snapshot needs all that the view watches, but only their {@code metadata}. */
    CLAIMS("PVCs"),
    /** PersistentVolumes. A snapshot needs none, because a decision takes them from the view. */
    VOLUMES("PersistentVolumes");

    private final String plural;

    Resource(String plural) {
      this.plural = plural;
    }

    /** Returns the plural name for use in messages, such as {@code StatefulSets}. */
    @Override
    public String toString() {
      return plural;
    }
  }

  /** The snapshot without any lists. */
  static final ClusterSnapshot EMPTY = new ClusterSnapshot(Map.of(), Set.of());

  private final Map<Resource, List<JsonNode>> lists;
  private final Set<Resource> forbidden;

  private ClusterSnapshot(Map<Resource, List<JsonNode>> lists, Set<Resource> forbidden) {
    this.lists = lists;
    this.forbidden = forbidden;
  }

  /**
   * Returns a copy of this snapshot with one more list.
   *
   * @param objects the items of all pages of the list. They are not copied, so they must not be
   *     modified afterwards
   */
  ClusterSnapshot with(Resource resource, List<JsonNode> objects) {
    var more = new HashMap<>(lists);
    more.put(resource, List.copyOf(objects));
    return new ClusterSnapshot(more, forbidden);
  }

  /**
   * Returns a copy of this snapshot that records that RBAC does not allow listing this resource.
   */
  ClusterSnapshot withForbidden(Resource resource) {
    return new ClusterSnapshot(lists, Set.copyOf(Sets.union(forbidden, Set.of(resource))));
  }

  Optional<List<JsonNode>> list(Resource resource) {
    return Optional.ofNullable(lists.get(resource));
  }

  boolean isForbidden(Resource resource) {
    return forbidden.contains(resource);
  }
}
