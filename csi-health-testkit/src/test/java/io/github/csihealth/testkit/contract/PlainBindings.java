package io.github.csihealth.testkit.contract;

import static io.github.csihealth.testkit.contract.ControllerBug.ASSUMES_A_CLAIM;
import static io.github.csihealth.testkit.contract.ControllerBug.ASSUMES_CSI;
import static io.github.csihealth.testkit.contract.ControllerBug.CACHES_HANDLES_BY_PV_NAME;
import static io.github.csihealth.testkit.contract.ControllerBug.CUTS_THE_HANDLE_AT_A_SLASH;
import static io.github.csihealth.testkit.contract.ControllerBug.IGNORES_DRIVER;
import static io.github.csihealth.testkit.contract.ControllerBug.JOINS_BOUND_PVS_BY_NAME;
import static io.github.csihealth.testkit.contract.ControllerBug.JOINS_BY_NAME;
import static io.github.csihealth.testkit.contract.ControllerBug.JOINS_BY_VOLUME_NAME;
import static io.github.csihealth.testkit.contract.ControllerBug.JOINS_LAGGING_PVS_BY_NAME;
import static io.github.csihealth.testkit.contract.ControllerBug.KEYS_BY_NAME;
import static io.github.csihealth.testkit.contract.ControllerBug.LOWERS_THE_HANDLE;
import static io.github.csihealth.testkit.contract.ControllerBug.ONE_PVC_PER_VOLUME;
import static io.github.csihealth.testkit.contract.ControllerBug.SKIPS_TERMINATING_PVCS;
import static io.github.csihealth.testkit.contract.ControllerBug.SKIPS_TERMINATING_PVS;
import static io.github.csihealth.testkit.contract.ControllerBug.SKIPS_WHAT_WAS_PENDING;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Ascii;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The step in which a {@link PlainController} finds its driver's PVs and their PVCs. */
final class PlainBindings implements AutoCloseable {

  private final String driverName;
  private final Set<ControllerBug> bugs;
  private final PlainCache claims;
  private final PlainCache volumes;

  // Only bugs depend on these fields.
  private final Set<JsonNode> uidsSeenPending = new HashSet<>();
  private final Set<String> handlesInThisPoll = new HashSet<>();
  private final Map<JsonNode, String> handleByPvName = new HashMap<>();
  private Optional<List<JsonNode>> volumesOfLastPoll = Optional.empty();

  PlainBindings(String driverName, Set<ControllerBug> bugs, PlainCache claims, PlainCache volumes) {
    this.driverName = driverName;
    this.bugs = bugs;
    this.claims = claims;
    this.volumes = volumes;
  }

  List<JsonNode> readClaims() throws Exception {
    List<JsonNode> all = claims.objects();
    if (bugs.contains(KEYS_BY_NAME)) {
      var byName = new HashMap<JsonNode, JsonNode>();
      all.forEach(claim -> byName.put(claim.at("/metadata/name"), claim));
      return List.copyOf(byName.values());
    }
    if (bugs.contains(SKIPS_WHAT_WAS_PENDING)) {
      all.stream()
          .filter(claim -> !claim.get("spec").has("volumeName"))
          .forEach(claim -> uidsSeenPending.add(claim.at("/metadata/uid")));
    }
    return all;
  }

  List<JsonNode> readVolumes() throws Exception {
    handlesInThisPoll.clear();
    List<JsonNode> current = volumes.objects();
    List<JsonNode> lagging = volumesOfLastPoll.orElse(current);
    volumesOfLastPoll = Optional.of(current);
    return bugs.contains(JOINS_LAGGING_PVS_BY_NAME) ? lagging : current;
  }

  /** Returns the PVCs that get the health of this PV. */
  List<JsonNode> selectClaims(JsonNode volume, List<JsonNode> allClaims) {
    if (bugs.contains(ASSUMES_CSI)) {
      volume.get("spec").required("csi");
    }
    if (bugs.contains(ASSUMES_A_CLAIM)) {
      volume.get("spec").required("claimRef");
    }
    if (bugs.contains(SKIPS_TERMINATING_PVS) && isTerminating(volume)) {
      return List.of();
    }
    if (bugs.contains(ONE_PVC_PER_VOLUME)
        && !handlesInThisPoll.add(volume.at("/spec/csi/volumeHandle").asText())) {
      return List.of();
    }
    boolean isOfThisDriver = volume.at("/spec/csi/driver").asText().equals(driverName);
    if (!isOfThisDriver && !bugs.contains(IGNORES_DRIVER)) {
      return List.of();
    }
    return allClaims.stream().filter(claim -> isBound(volume, claim) && !isSkipped(claim)).toList();
  }

  private boolean isSkipped(JsonNode claim) {
    return uidsSeenPending.contains(claim.at("/metadata/uid"))
        || (bugs.contains(SKIPS_TERMINATING_PVCS) && isTerminating(claim));
  }

  private static boolean isTerminating(JsonNode object) {
    return object.get("metadata").has("deletionTimestamp");
  }

  private boolean isBound(JsonNode volume, JsonNode claim) {
    JsonNode reference = volume.at("/spec/claimRef");
    boolean hasItsName =
        reference.path("name").equals(claim.at("/metadata/name"))
            && reference.path("namespace").equals(claim.at("/metadata/namespace"));
    if (bugs.contains(JOINS_BY_NAME)) {
      return hasItsName;
    }
    if (bugs.contains(JOINS_BOUND_PVS_BY_NAME) || bugs.contains(JOINS_LAGGING_PVS_BY_NAME)) {
      return hasItsName && volume.at("/status/phase").asText().equals("Bound");
    }
    if (bugs.contains(JOINS_BY_VOLUME_NAME)) {
      return hasItsName
          && claim.at("/spec/volumeName").equals(volume.at("/metadata/name"))
          && claim.at("/status/phase").asText().equals("Bound")
          && volume.at("/status/phase").asText().equals("Bound");
    }
    return reference.path("uid").equals(claim.at("/metadata/uid"));
  }

  String handleOf(JsonNode volume) {
    String handle = volume.at("/spec/csi/volumeHandle").asText();
    if (bugs.contains(CACHES_HANDLES_BY_PV_NAME)) {
      return handleByPvName.computeIfAbsent(volume.at("/metadata/name"), name -> handle);
    }
    if (bugs.contains(CUTS_THE_HANDLE_AT_A_SLASH)) {
      return handle.substring(handle.lastIndexOf('/') + 1);
    }
    if (bugs.contains(LOWERS_THE_HANDLE)) {
      return Ascii.toLowerCase(handle);
    }
    return handle;
  }

  @Override
  public void close() {
    claims.close();
    volumes.close();
  }
}
