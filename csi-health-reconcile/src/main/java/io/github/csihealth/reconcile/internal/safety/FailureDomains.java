package io.github.csihealth.reconcile.internal.safety;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.internal.objects.VolumeFields;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Groups the volumes that fail together: those that are pinned to the same node, or used by the
 * same pods.
 */
public final class FailureDomains {
  /** Treats each volume as a failure domain of its own. */
  public static final FailureDomains NONE =
      new FailureDomains(claim -> Optional.empty(), List.of());

  private final Function<Claim, Optional<String>> nodeOf;
  private final Map<String, String> podsByClaim = new HashMap<>();

  /**
   * Creates the domains. {@code nodeOf} returns the {@link VolumeFields#pinnedNode} of a PVC's
   * volume.
   */
  public FailureDomains(Function<Claim, Optional<String>> nodeOf, List<WorkloadPod> pods) {
    this.nodeOf = nodeOf;
    ListMultimap<String, WorkloadPod> byClaim = ArrayListMultimap.create();
    pods.forEach(pod -> pod.claims().forEach(claim -> byClaim.put(claim, pod)));
    for (String claim : byClaim.keySet()) {
      for (WorkloadPod user : WorkloadPod.usersOf(claim, byClaim.get(claim))) {
        podsByClaim.merge(user.pod().namespace() + "/" + claim, " " + user.name(), String::concat);
      }
    }
  }

  /** Returns a key that is equal for the PVCs of one failure domain. */
  public String of(Claim claim) {
    return nodeOf
        .apply(claim)
        .map(node -> "node " + node)
        .orElseGet(
            () -> podsByClaim.getOrDefault(claim.namespace() + "/" + claim.name(), claim.uid()));
  }
}
