package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.conformance.RuleEndedException.skipped;

import com.google.common.collect.Lists;
import io.github.csihealth.csi.v1.ControllerGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.testkit.driver.CsiMethods;
import java.util.ArrayList;
import java.util.List;

/** The capabilities that a driver offers. Each method calls the driver; nothing is cached. */
final class Capabilities {
  private final DriverClient driver;

  Capabilities(DriverClient driver) {
    this.driver = driver;
  }

  /** Returns the capabilities of the Controller service; none if the driver lacks the service. */
  List<ControllerServiceCapability.RPC> ofController() throws RuleEndedException {
    return driver
        .call(
            CsiMethods.CONTROLLER_GET_CAPABILITIES,
            ControllerGetCapabilitiesRequest.getDefaultInstance())
        .map(response -> Lists.transform(response.getCapabilitiesList(), each -> each.getRpc()))
        .responseOrIfUnimplemented(List.of());
  }

  /** Returns the capabilities of the Node service; none if the driver lacks the service. */
  List<NodeServiceCapability.RPC> ofNode() throws RuleEndedException {
    return driver
        .call(CsiMethods.NODE_GET_CAPABILITIES, NodeGetCapabilitiesRequest.getDefaultInstance())
        .map(response -> Lists.transform(response.getCapabilitiesList(), each -> each.getRpc()))
        .responseOrIfUnimplemented(List.of());
  }

  /**
   * Returns whether the driver has a capability.
   *
   * @param capability an {@code RPC.Type} of the Controller service or of the Node service
   */
  boolean offers(Enum<?> capability) throws RuleEndedException {
    return ofController().stream().anyMatch(rpc -> capability.equals(rpc.getType()))
        || ofNode().stream().anyMatch(rpc -> capability.equals(rpc.getType()));
  }

  boolean offers(HealthCall call) throws RuleEndedException {
    return offers(call.capability());
  }

  /** Returns whether the driver offers an RPC of CSI v1.13 for the health of volumes. */
  boolean offersVolumeHealth() throws RuleEndedException {
    return offers(HealthCall.GET) || offers(HealthCall.LIST) || offers(HealthCall.NODE);
  }

  /** Returns whether the driver offers any health RPC of CSI v1.13. */
  boolean offersHealth() throws RuleEndedException {
    return offersVolumeHealth() || offers(HealthCall.STORAGE);
  }

  /** Returns those of the RPCs that the driver offers, and skips the rule if it offers none. */
  List<HealthCall> requireAnyOf(HealthCall... calls) throws RuleEndedException {
    var offered = new ArrayList<HealthCall>();
    for (HealthCall call : calls) {
      if (offers(call)) {
        offered.add(call);
      }
    }
    if (offered.isEmpty()) {
      throw skipped("the driver does not offer " + List.of(calls));
    }
    return offered;
  }

  /** Skips the rule unless the driver offers the RPC. */
  void requireOffered(HealthCall call) throws RuleEndedException {
    requireAnyOf(call);
  }
}
