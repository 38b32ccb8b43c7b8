package io.github.csihealth.operator.internal.replace;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.operator.internal.objects.ClaimFields;
import io.github.csihealth.operator.internal.objects.TemplateFields;
import io.github.csihealth.operator.internal.safety.Owner;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.util.List;
import java.util.Optional;

/**
 * The PVC that will take the place of a deleted one.
 *
 * @param creator who creates it, as the subject of a sentence
 * @param howToChange a sentence that tells the user how to get a different PVC
 */
record NextClaim(JsonNode json, String creator, String howToChange) {
  private static final String LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";
  private static final String REPLACER = "The replacer";

  boolean isCreatedByReplacer() {
    return creator.equals(REPLACER);
  }

  /**
   * Predicts the next PVC from a StatefulSet's template, the replacer's own copy, or the last
   * applied manifest, in that order. Returns empty if there is none of these, as when an operator
   * creates the PVC.
   */
  static Optional<NextClaim> predict(
      JsonNode claim, ClaimPods pods, StepContext context, OptionalReads reads) {
    // A StatefulSet creates the PVC at once, before a replacer could.
    for (Owner owner : pods.owners()) {
      Optional<JsonNode> template = templateOf(owner, pods, context.api(), reads);
      if (template.isPresent()) {
        return Optional.of(
            new NextClaim(
                template.get(),
                "StatefulSet " + owner.name(),
                "Delete the StatefulSet with --cascade=orphan, which keeps its pods and PVCs, and create it with the same replicas and a matching volumeClaimTemplate"));
      }
    }
    if (context.options().recreatesClaims()) {
      ObjectNode copy = ClaimCopy.toRecord(claim);
      // The replacer leaves out a data source that is gone, so that cannot be an obstacle.
      copy.withObject("/spec").remove(ClaimFields.DATA_SOURCES);
      return Optional.of(new NextClaim(copy, REPLACER, "Edit the PVC"));
    }
    JsonNode manifest = Response.parse(ObjectFields.annotations(claim).path(LAST_APPLIED).asText());
    if (!manifest.has("spec")) {
      return Optional.empty();
    }
    return Optional.of(
        new NextClaim(manifest, "The last applied manifest", "Correct the manifest, and apply it"));
  }

  /**
   * Returns the PVC's volumeClaimTemplate, if the owner is a StatefulSet and RBAC allows listing
   * those.
   */
  private static Optional<JsonNode> templateOf(
      Owner owner, ClaimPods pods, ClusterRequests api, OptionalReads reads) {
    if (!owner.isStatefulSet()) {
      return Optional.empty();
    }
    return reads.ifAllowed(api::statefulSets).orElse(List.of()).stream()
        .filter(set -> ObjectFields.uid(set).equals(owner.uid()))
        .flatMap(set -> TemplateFields.volumeClaimTemplates(set).stream())
        .filter(template -> pods.isClaimOfTemplate(ObjectFields.name(template)))
        .findFirst();
  }
}
