package io.github.csihealth.reconcile.internal.safety;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.ListMultimap;
import io.github.csihealth.model.Claim;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * Groups the volumes that fail together: those that are pinned to the same node, or used by the
 * same pods.
 */
public final class FailureDomains {
  /** Treats each volume as a failure domain of its own. */
  public static final FailureDomains NONE =
      new FailureDomains(claim -> Optional.empty(), List.of());

  /**
   * Matches the keys of a node affinity that name a single node. Drivers have topology keys of
   * their own, such as {@code topology.topolvm.io/node}.
   */
  private static final Pattern NODE_KEY =
      Pattern.compile("(?i)metadata\\.name|(.*/)?(host|node)([-_.]?(name|id))?");

  private final Function<Claim, Optional<String>> nodeOf;
  private final Map<String, String> podsByClaim = new HashMap<>();

  /** Creates the domains. {@code nodeOf} returns the {@link #pinnedNode} of a PVC's volume. */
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

  /** The only node that the node affinity of this PV allows, if there is one. */
  public static Optional<String> pinnedNode(JsonNode volume) {
    JsonNode terms = volume.at("/spec/nodeAffinity/required/nodeSelectorTerms");
    if (terms.size() != 1) {
      return Optional.empty();
    }
    for (JsonNode term :
        Iterables.concat(terms.at("/0/matchExpressions"), terms.at("/0/matchFields"))) {
      if (NODE_KEY.matcher(term.path("key").asText()).matches()
          && term.path("operator").asText().equals("In")
          && term.path("values").size() == 1) {
        return Optional.of(term.at("/values/0").asText());
      }
    }
    return Optional.empty();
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
