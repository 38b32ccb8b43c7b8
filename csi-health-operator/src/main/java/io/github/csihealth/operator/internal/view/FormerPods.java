package io.github.csihealth.operator.internal.view;

import static io.github.csihealth.reconcile.internal.objects.ObjectKeys.key;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.SetMultimap;
import io.github.csihealth.model.Pod;
import java.util.List;

/** Remembers the pods that have ended or were deleted, for as long as their PVCs exist. */
final class FormerPods {

  /**
   * How many pods to remember per PVC and kind of owner. Each kind has its own limit, so that the
   * many pods of a CronJob do not push out a StatefulSet's pod.
   */
  private static final int MAX_PODS = 8;

  private final ObservedClaims claims;

  /** The former pods by the key of each of their PVCs, oldest first. */
  private final ListMultimap<String, OwnedPod> byClaim = ArrayListMultimap.create();

  /** The reverse of {@link #byClaim}: the keys of PVCs by the key of a former pod. */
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
      String claimKey = key(former.pod().namespace(), volume.claimName());
      if (volume.isEphemeral() || claims.get(claimKey).isEmpty()) {
        continue;
      }
      // A pod can mount the same PVC in several volumes.
      boolean isFirstUse = claimsByPod.put(former.key(), claimKey);
      if (isFirstUse) {
        byClaim.put(claimKey, former);
        dropOldestIfFull(claimKey, former.owner().kind());
      }
    }
  }

  private void dropOldestIfFull(String claimKey, String ownerKind) {
    List<OwnedPod> ofSameKind =
        byClaim.get(claimKey).stream()
            .filter(each -> each.owner().kind().equals(ownerKind))
            .toList();
    if (ofSameKind.size() > MAX_PODS) {
      byClaim.remove(claimKey, ofSameKind.get(0));
      claimsByPod.remove(ofSameKind.get(0).key(), claimKey);
    }
  }

  /**
   * Forgets a former pod. Call this when a new pod has its name, because only the new pod's volumes
   * count.
   */
  void forgetPod(String podKey) {
    for (String claimKey : claimsByPod.removeAll(podKey)) {
      byClaim.get(claimKey).removeIf(former -> former.key().equals(podKey));
    }
  }

  void forgetClaim(String claimKey) {
    byClaim.removeAll(claimKey).forEach(former -> claimsByPod.remove(former.key(), claimKey));
  }

  List<OwnedPod> usersOf(String claimKey) {
    return byClaim.get(claimKey);
  }
}
