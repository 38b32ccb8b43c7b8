package io.github.csihealth.reconcile;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Sets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Lists that were just read from the API server, for {@link ClusterView#checkReplacement}. Read
 * them in the order of {@link Resource}. A snapshot is immutable.
 */
public final class ClusterSnapshot {

  /** The kinds of object that health and decisions rest on. */
  public enum Resource {
    /** The Leases with {@link Heartbeat#LABEL}. */
    HEARTBEATS("Leases"),
    /** Those of the PVC's namespace, for a decision. */
    PODS("pods"),
    /** Those of the PVC's namespace. */
    STATEFUL_SETS("StatefulSets"),
    /** The PodDisruptionBudgets of the PVC's namespace. */
    DISRUPTION_BUDGETS("PodDisruptionBudgets"),
    /** Those of the whole cluster. */
    CSI_NODES("CSINodes"),
    /** The PVCs of the whole cluster. Only their {@code metadata} is needed for a decision. */
    CLAIMS("PVCs"),
    /** The PersistentVolumes. A decision takes them from the view. */
    VOLUMES("PersistentVolumes");

    private final String plural;

    Resource(String plural) {
      this.plural = plural;
    }

    /** Such as {@code StatefulSets}. */
    @Override
    public String toString() {
      return plural;
    }
  }

  /** Nothing was read yet. */
  public static final ClusterSnapshot EMPTY = new ClusterSnapshot(Map.of(), Set.of());

  private final Map<Resource, List<JsonNode>> lists;
  private final Set<Resource> forbidden;

  private ClusterSnapshot(Map<Resource, List<JsonNode>> lists, Set<Resource> forbidden) {
    this.lists = lists;
    this.forbidden = forbidden;
  }

  /** Adds a complete list. Do not change its objects afterwards. */
  public ClusterSnapshot with(Resource resource, List<JsonNode> objects) {
    var more = new HashMap<>(lists);
    more.put(resource, List.copyOf(objects));
    return new ClusterSnapshot(more, forbidden);
  }

  /** Records that RBAC does not allow the list. */
  public ClusterSnapshot withForbidden(Resource resource) {
    return new ClusterSnapshot(lists, Set.copyOf(Sets.union(forbidden, Set.of(resource))));
  }

  Optional<List<JsonNode>> list(Resource resource) {
    return Optional.ofNullable(lists.get(resource));
  }

  boolean isForbidden(Resource resource) {
    return forbidden.contains(resource);
  }
}
