package example;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.util.List;

/** Finds the PersistentVolumeClaims (PVCs) that must be restored from a backup. */
class LostData {

  /** Takes PVCs as JSON from the API server, and returns the names of those that have lost data. */
  static List<String> in(List<String> claims) {
    return claims.stream()
        .map(Claim::parse)
        .filter(claim -> claim.health().has(VolumeHealthStatusType.DATA_LOSS))
        .map(claim -> claim.namespace() + "/" + claim.name())
        .toList();
  }
}
