package io.github.csihealth.reconcile.internal.view;

import static io.github.csihealth.reconcile.internal.safety.ObjectKeys.key;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import io.github.csihealth.model.Pod;
import java.util.List;

/** Remembers the pods that have ended or were deleted, for as long as their PVCs exist. */
final class FormerPods {

  /**
   * How many pods to remember per PVC and kind of owner, so that the pods of a CronJob displace no
   * replica.
   */
  private static final int MAX_PODS = 8;

  private final ObservedClaims claims;
  private final ListMultimap<String, OwnedPod> byClaim = ArrayListMultimap.create();
  private final SetMultimap<String, String> claimsByPod = HashMultimap.create();

  FormerPods(ObservedClaims claims) {
    this.claims = claims;
  }

  /**
   * Remembers a pod for each of its PVCs, except generic ephemeral volumes, which no other pod will
   * use.
   */
  void add(OwnedPod former) {
    forgetPod(former.key());
    for (Pod.Volume volume : former.pod().volumes()) {
      String claim = key(former.pod().namespace(), volume.claimName());
      if (!volume.isEphemeral()
          && claims.get(claim).isPresent()
          && claimsByPod.put(former.key(), claim)) {
        byClaim.put(claim, former);
        dropOldest(claim, former.owner().kind());
      }
    }
  }

  private void dropOldest(String claim, String ownerKind) {
    List<OwnedPod> alike =
        byClaim.get(claim).stream().filter(each -> each.owner().kind().equals(ownerKind)).toList();
    if (alike.size() > MAX_PODS) {
      byClaim.remove(claim, alike.get(0));
      claimsByPod.remove(alike.get(0).key(), claim);
    }
  }

  /**
   * Forgets a former pod. Call this when a new pod has its name, because only the new pod's volumes
   * count.
   */
  void forgetPod(String pod) {
    for (String claim : claimsByPod.removeAll(pod)) {
      byClaim.get(claim).removeIf(former -> former.key().equals(pod));
    }
  }

  void forgetClaim(String claim) {
    byClaim.removeAll(claim).forEach(former -> claimsByPod.remove(former.key(), claim));
  }

  List<OwnedPod> of(String claim) {
    return byClaim.get(claim);
  }
}
