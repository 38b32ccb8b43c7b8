package io.github.csihealth.operator.internal.safety;

import static io.github.csihealth.reconcile.internal.objects.ObjectKeys.key;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.internal.objects.VolumeFields;
import java.util.ArrayList;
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

  /** A failure domain. It is equal for the PVCs that fail together. */
  public sealed interface Domain {}

  private record PinnedToNode(String node) implements Domain {}

  private record UsedByPods(List<String> podNames) implements Domain {}

  private record SingleVolume(String claimUid) implements Domain {}

  private final Function<Claim, Optional<String>> nodeOf;
  private final Map<String, List<String>> podNamesByClaimKey = new HashMap<>();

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
        String claimKey = key(user.pod().namespace(), claim);
        podNamesByClaimKey.computeIfAbsent(claimKey, _ -> new ArrayList<>()).add(user.name());
      }
    }
  }

  public Domain domainOf(Claim claim) {
    Optional<String> node = nodeOf.apply(claim);
    if (node.isPresent()) {
      return new PinnedToNode(node.get());
    }
    List<String> podNames = podNamesByClaimKey.get(key(claim));
    if (podNames != null) {
      return new UsedByPods(podNames);
    }
    return new SingleVolume(claim.uid());
  }
}
